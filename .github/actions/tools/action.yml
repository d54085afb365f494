name: Install Java, Maven and Node.js
description: Puts the versions that Tidelog requires on the PATH. Those of the runners and of Debian are older.
inputs:
  cache:
    description: With "maven", keeps Maven's local repository between runs.
    default: ''
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: 25
        cache: ${{ inputs.cache }}
    - uses: actions/setup-node@v7
      with:
        node-version: 26
        package-manager-cache: false
    - name: Install Maven
      shell: bash
      env:
        MAVEN: 3.10.3
        SHA512: 7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff
      # Linux, macOS and Windows all have openssl, but no common sha512sum.
      run: |
        cd "$RUNNER_TEMP"
        curl --fail --silent --show-error --location --retry 5 --output maven.tar.gz \
          "https://archive.apache.org/dist/maven/maven-3/$MAVEN/binaries/apache-maven-$MAVEN-bin.tar.gz"
        openssl dgst -sha512 maven.tar.gz | grep -F "$SHA512" || { echo "The archive of Maven $MAVEN has another checksum." >&2; exit 1; }
        tar -xzf maven.tar.gz
        echo "$RUNNER_TEMP/apache-maven-$MAVEN/bin" >>"$GITHUB_PATH"
