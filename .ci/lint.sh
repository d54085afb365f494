# shellcheck shell=bash
# Checks the Java sources. ./dev sources this file, in the root of the checkout.

# Every file of this commit has passed these checks. Move it forward after a gate has passed, to keep the gate short.
checked_commit=2d0b91998f73888144c90d8348c425a6b7c57f0f

# files_to_check [quick]: a regular expression for the paths of all Java files, or of those that differ from that commit.
files_to_check() {
  # This also fails in a clone that lacks the commit.
  if [ "$1" != quick ] || ! git diff --quiet -G'ErrorProne|<(errorprone|nullaway)[.]version|google.*[fF]ormat' "$checked_commit" -- pom.xml lint/pom.xml 2>/dev/null; then
    echo '.*[.]java'
    return
  fi
  echo ".*/($({ git diff --name-only "$checked_commit" && git ls-files --others --exclude-standard; } |
    sed -n 's|.*/\([^/]*/[^/]*\.java\)$|\1|p' | paste -sd'|' -))"
}

# Error Prone ignores Tidelog's @GuardedBy, so it gets a copy of the sources that imports its own. All lines keep their numbers.
copy_sources_for_lint() {
  local file copy=lint/target/sources theirs='import com.google.errorprone.annotations.concurrent.GuardedBy;'
  mkdir -p $copy
  tar cf - ./*/src/*/java examples/*/src/*/java | tar xf - -C $copy
  grep -rl '@GuardedBy(' ./*/src/*/java | while read -r file; do
    sed "s/^import io.tidelog.disk.GuardedBy;//; s/^package .*;/& $theirs/" "$file" >"$copy/$file"
  done
}

# A file that has moved is not new. It keeps its module and its name, or Git finds it by its contents.
files_added_since() {
  { git diff --name-only --find-renames -l0 --diff-filter=A "$1" && git ls-files --others --exclude-standard; } |
    DELETED=$(git diff --name-only --no-renames --diff-filter=D "$1") awk '
      function name_of(file) { sub(/\/java\/.*\//, "/", file); return file }
      BEGIN { split(ENVIRON["DELETED"], files, "\n"); for (i in files) has_moved[name_of(files[i])] = 1 }
      !(name_of($0) in has_moved)'
}

# NullAway checks only classes with @NullMarked. Each product file that is newer than this commit needs the annotation.
last_unmarked_commit=3281d3f65aa2

check_null_marks() {
  local file status=0
  if ! git cat-file -e "$last_unmarked_commit" 2>/dev/null; then
    say "not looking for new files without @NullMarked: this checkout lacks commit $last_unmarked_commit"
    return 0
  fi
  while read -r file; do
    case $file in
      testkit/* | bench/* | conformance/* | examples/* | it/* | *-info.java) ;;
      */src/main/java/*.java)
        grep -q '^@NullMarked' "$file" || { say "$file is new: annotate its class with @NullMarked"; status=1; }
        ;;
    esac
  done < <(files_added_since "$last_unmarked_commit")
  return $status
}

# The files of this commit are exempt from the checks in lint/newer-checks.txt.
last_exempt_commit=d64b2070

# Reads Maven's output, and prints the warnings that count.
new_warnings() {
  NEW_FILES=$(files_added_since $last_exempt_commit 2>/dev/null) awk '
    BEGIN { split(ENVIRON["NEW_FILES"], files, "\n"); for (i in files) is_new[files[i]] = 1 }
    FILENAME != "-" { is_newer["[" $0 "]"] = 1; next }
    sub(/^\[WARNING\] .*\/lint\/target\/sources\//, "") {
      file = $1; sub(/:.*/, "", file)
      if (file in is_new || !($2 in is_newer)) print
    }' lint/newer-checks.txt -
}

# run_error_prone [quick]
run_error_prone() {
  local classes warnings log=lint/target/lint.log
  rm -rf lint/target
  mkdir -p lint/target/classes
  copy_sources_for_lint
  # Error Prone would also check each source that these files use, unless it finds a newer class.
  # A search with find would fail if tests removed a directory meanwhile.
  [ "$1" != quick ] || for classes in ./*/target/*classes/io; do [ ! -e "$classes" ] || cp -Rp "$classes" lint/target/classes; done
  # The heap holds the syntax trees of all sources. Growing it would take many full collections.
  MAVEN_OPTS="-Xms3g ${MAVEN_OPTS:-}" maven -f lint/pom.xml compiler:testCompile -Dlint.files="$(files_to_check "$1")" >$log ||
    { grep '^\[ERROR\]' $log >&2; return 1; }
  git cat-file -e $last_exempt_commit 2>/dev/null || note_skipped "Error Prone's newer checks: need commit $last_exempt_commit; run git fetch --unshallow"
  warnings=$(new_warnings <$log)
  [ -z "$warnings" ] || { echo "$warnings" >&2; say "Error Prone has findings; $log has its suggestions"; return 1; }
}
