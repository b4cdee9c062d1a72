package dev.rafthttp.testkit;

/** Throws checked exceptions from methods that do not declare them, as Kotlin, Scala and Lombok do. */
public final class Undeclared {
    private Undeclared() {}

    @SuppressWarnings({"unchecked", "DoNotCallSuggester"}) // Throwing through an erased cast is the whole purpose.
    public static <E extends Throwable> void raise(Throwable failure) throws E {
        throw (E) failure;
    }
}
