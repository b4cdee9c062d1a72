package dev.rafthttp.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Declares the errors that a test, or every test of a class, may cause. All others fail it; see {@link ErrorCheck}. */
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE})
public @interface ExpectedErrors {
    /** Each text permits the errors that contain it, in the log message or in the exception's class or message. */
    String[] value();
}
