# shellcheck shell=bash disable=SC2034,SC2154 # the files of ./dev share their variables
# The qualification of a release. ./dev sources this file, in the root of the checkout.

# In the format of the long run's results, with a line for each test class and each other step.
# It is in Git, so that another checkout can continue the run.
qualified=.ci/qualified.tsv

qualify_parts=(seeds long conformance power image release)
seed_blocks=20 seeds_per_block=1000

# What users get. A commit that changes only tests or docs keeps the results.
product_paths=(':(glob)*/src/main/**' ':(glob)*/pom.xml' pom.xml tidelog Dockerfile dist
  ':!bench' ':!conformance' ':!coverage' ':!it' ':!lint' ':!testkit')

product_commit() { git log -1 --format=%H -- "${product_paths[@]}" | cut -c 1-8; }

# steps_of PART: the names of its lines in the results.
steps_of() {
  case $1 in
    seeds) seq -f seeds-%02g 0 $((seed_blocks - 1)) ;;
    long) test_files ;;
    *) echo "$1" ;;
  esac
}

# Each commit has its own seeds, far above those that tests and people choose.
first_seed() { echo $(((16#$(product_commit) + 1) * 100000 + $1 * seeds_per_block)); }

run_seed_block() {
  local block=$((10#${1#seeds-})) kind=()
  case $((block % 10)) in
    1) kind=(-Dsim.tiered=true) ;;
    2) kind=(-Dsim.backup=true) ;;
    3) kind=(-Dsim.hangs=true) ;;
  esac
  JAVA_TOOL_OPTIONS="${kind[*]:-} ${JAVA_TOOL_OPTIONS:-}" ./dev sim $seeds_per_block "$(first_seed $block)"
}

run_step() {
  local out
  case $1 in
    seeds-*) run_seed_block "$1" ;;
    conformance)
      # Only an interrupted run of this commit continues.
      out=target/qualify/conformance-$(product_commit)
      [ ! -e "$out/ended" ] || rm -rf "$out"
      mkdir -p "$out"
      ./dev conformance --resume "--out=$out" || { touch "$out/ended"; return 1; }
      touch "$out/ended"
      ;;
    power) ./dev power ;;
    image) if docker info >/dev/null 2>&1; then ./dev image; else ./dev image stand-ins; fi ;;
    release) ./dev release check ;;
  esac
}

# record_step STEP: its output goes to a file.
record_step() {
  local result=passed begun=$SECONDS log=target/qualify/$1.log
  say "running $1; its output is in $log"
  # In a ./dev of its own, a skip is a failure.
  CI=true TIDELOG_SKIPPED='' JAVA_HOME=$users_java_home run_step "$1" >"$log" 2>&1 </dev/null || result=failed
  printf '%s\t%s\t%s\t%d\n' "$1" $result "$(product_commit)" $((SECONDS - begun)) >>$qualified
}

# Keeps the last line of each step that still exists.
tidy_qualified() {
  local part
  for part in "${qualify_parts[@]}"; do steps_of "$part"; done | sed 's|.*/java/||; s/[.]java$//; y|/|.|' |
    awk -v results=$qualified 'FILENAME == results { last[$1] = $0; next } $1 in last { print last[$1] }' $qualified - >target/qualify/tidy
  cp target/qualify/tidy $qualified
}

# Fails unless every step has passed.
summarize_qualified() {
  local part states status=0
  say "the product is at commit $(product_commit). The steps by part, result and commit:"
  for part in "${qualify_parts[@]}"; do
    states=$(long_states "$(steps_of "$part")")
    cut -d ' ' -f 2- <<<"$states" | sort | uniq -c | sed "s/^/$(printf '%-12s' "$part")/"
    ! grep -qv ' passed ' <<<"$states" || status=1
  done
  grep -E $'\t(failed|skipped)\t' $qualified || true
  return $status
}

# run_qualify ARGUMENT...: the verb qualify.
run_qualify() {
  local argument parts=() names='' kept step result commit
  [ -z "$(git status --porcelain -- "${product_paths[@]}")" ] || give_up "the product has uncommitted changes; commit them first"
  kept=$(product_commit)
  long_results=$qualified
  # shellcheck disable=SC2317 # the long run calls it
  current_commit() { product_commit; }
  for argument; do
    case $argument in
      --resume) kept='*' ;;
      summary) summarize_qualified; return ;;
      *)
        if [[ " ${qualify_parts[*]} " == *" $argument "* ]]; then
          parts+=("$argument")
        elif [ -e "$argument/src/test" ]; then
          names+=$(test_files "$argument")$'\n'
        else
          [ -n "$(test_files '' "$argument")" ] || give_up "'$argument' is no module, no test class and none of: ${qualify_parts[*]}"
          names+=$(test_files '' "$argument")$'\n'
        fi
        ;;
    esac
  done
  [ -n "$names${parts[*]:-}" ] || parts=("${qualify_parts[@]}")
  mkdir -p target/qualify
  touch $qualified
  [ -z "$names" ] || qualify_classes "${names%$'\n'}" "$kept"
  for argument in ${parts[@]+"${parts[@]}"}; do
    if [ "$argument" = long ]; then
      qualify_classes "$(steps_of long)" "$kept"
      continue
    fi
    while read -r step result commit; do
      # shellcheck disable=SC2053 # a pattern
      [[ $result == passed && $commit == $kept ]] || record_step "$step"
    done < <(long_states "$(steps_of "$argument")")
  done
  tidy_qualified
  summarize_qualified
}

# A class that fails is in the results, and must not end the run.
qualify_classes() {
  (trap stop_idle_work EXIT; run_long "$@") &
  wait $! || true
}
