# shellcheck shell=sh
# Shared by the launchers in this directory. Builds modules on demand.

home=$(CDPATH='' cd -P "$(dirname "$(readlink -f "$0")")/.." && pwd)
# The root POM has no parent, so its first version element is the project version.
version=$(sed -n 's:.*<version>\(.*\)</version>.*:\1:p' "$home/pom.xml" | head -n 1)
java=${JAVA_HOME:+$JAVA_HOME/bin/}java

log_message() {
    printf 'rafthttp: %s\n' "$1" >&2
}

fail() {
    log_message "$1"
    exit 1
}

# is_stale FILE: succeeds if FILE is missing or older than any POM or main source, at any depth. Directories count,
# because a deleted or renamed source changes only its directory.
is_stale() {
    [ ! -e "$1" ] || [ -n "$(cd "$home" && find . -type d \( -name .git -o -name target -o -path '*/src/test' \) -prune \
        -o \( -name pom.xml -o -path '*/src/main' -o -path '*/src/main/*' \) -newer "$1" -print | head -n 1)" ]
}

# build MODULE FILE [MVN-OPTION]...: builds MODULE if FILE is stale. FILE is the last file that the build writes.
build() {
    module=$1
    built=$home/$module/target/$2
    shift 2
    is_stale "$built" || return 0
    mkdir -p "$home/target" || fail "cannot build in $home: directory is not writable"
    # Serialize concurrent builds if flock is available.
    exec 9>"$home/target/build.lock"
    if command -v flock >/dev/null; then
        flock -n 9 || { log_message "waiting for another build…" && flock 9; }
    fi
    if is_stale "$built"; then
        command -v mvn >/dev/null || fail "cannot build $home: mvn not found on the PATH; install Maven 3.8.7 or later"
        "$java" --list-modules 2>/dev/null | grep -q '^jdk\.compiler' ||
            fail "cannot build $home: $java is not part of a JDK; set JAVA_HOME to JDK 17 or later"
        if [ -e "$built" ]; then
            log_message "the sources have changed; rebuilding…"
        else
            log_message "building $module for the first time (this takes about a minute)…"
        fi
        log=$home/target/build.log
        touch "$home/target/build.started"
        if ! (cd "$home" && mvn -q -B -Dmaven.test.skip package -pl "$module" -am "$@") >"$log" 2>&1 9>&-; then
            tail -n 30 "$log" >&2
            fail "the build failed; see $log"
        fi
        # Backdate the output so that sources edited during the build trigger a rebuild.
        touch -r "$home/target/build.started" "$built"
    fi
    exec 9>&-
}

# run_rig NAME ARGUMENT...: builds and runs the main class of tests/NAME.
run_rig() {
    name=$1
    shift
    if [ "${1:-}" = --version ]; then
        echo "rafthttp $version"
        exit
    fi
    jar=rafthttp-$name-$version.jar
    build "tests/$name" "$jar" -Pit
    # shellcheck disable=SC2086 # word splitting is intended
    exec "$java" ${java_options:-} ${JAVA_OPTS:-} ${RAFTHTTP_JAVA_OPTS:-} \
        -cp "$home/tests/$name/target/$jar:$home/tests/$name/target/lib/*" "dev.rafthttp.$name.Main" "$@"
}
