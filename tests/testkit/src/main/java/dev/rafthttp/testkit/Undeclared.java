package dev.rafthttp.testkit;

/** Throws checked exceptions from methods that do not declare them, as Kotlin, Scala and Lombok do. */
public final class Undeclared {
    private Undeclared() {}

    @SuppressWarnings("unchecked") // The cast is erased, which is the purpose of this method.
    public static <E extends Throwable> void raise(Throwable failure) throws E {
        throw (E) failure;
    }
}
