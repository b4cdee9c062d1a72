package dev.rafthttp.cli.options;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The help heading for a mixin's options. This annotation is used instead of picocli's argument groups, because picocli
 * recreates a group when it parses one of its options and thereby discards values set from the environment.
 */
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Section {
    String value();
}
