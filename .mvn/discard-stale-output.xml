<?xml version="1.0" encoding="UTF-8"?>
<!--
  Runs first in every module's build, and deletes the module's output if it was built from other inputs.

  Maven only adds to target. It keeps the jars of other versions, removed dependencies and deleted resources, and does not
  recompile against a module that an earlier run has changed. The launchers, the archive and the images would use all that.
-->
<project default="discard" xmlns:unless="ant:unless">
  <target name="discard">
    <property name="output" location="${project.build.directory}"/>
    <property name="record" location="${output}/inputs.sha256"/>

    <!-- A module of this checkout has its record beside its jar. For a library, the path contains the version. -->
    <pathconvert property="dependencies">
      <path refid="maven.compile.classpath"/>
      <path refid="maven.runtime.classpath"/>
      <regexpmapper from="^(.*)/[^/]*$" to="\1/inputs.sha256" handledirsep="true"/>
    </pathconvert>
    <union id="inputs">
      <file file="${maven.multiModuleProjectDirectory}/pom.xml"/>
      <file file="${basedir}/pom.xml"/>
      <sort>
        <fileset dir="${basedir}" includes="src/main/"/>
      </sort>
      <difference>
        <path path="${dependencies}:${record}"/>
        <path path="${record}"/>
      </difference>
    </union>
    <concat destfile="${output}/inputs" binary="true">
      <string value="${toString:inputs}"/>
      <restrict>
        <resources refid="inputs"/>
        <exists/>
      </restrict>
    </concat>
    <checksum file="${output}/inputs" algorithm="SHA-256" property="checksum"/>
    <delete file="${output}/inputs"/>

    <condition property="isCurrent">
      <and>
        <!-- A release that keeps no record may have been built since. Checking it out has touched the POM. -->
        <uptodate targetfile="${record}" srcfile="${basedir}/pom.xml"/>
        <resourcecontains resource="${record}" substring="${checksum}"/>
      </and>
    </condition>
    <sequential unless:set="isCurrent">
      <!-- Logs, reports and measurements stay. -->
      <delete includeemptydirs="true">
        <fileset dir="${output}" defaultexcludes="false"
                 includes="*.jar *.jsa lib/ classes/ generated-sources/ protobuf-maven-plugin/
                           *.tar.gz rafthttp/ native/ licenses/ dependency-maven-plugin-markers/"/>
      </delete>
      <echo file="${record}" message="${checksum}"/>
    </sequential>
  </target>
</project>
