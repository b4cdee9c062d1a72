package dev.rafthttp.microraft;

import io.microraft.statemachine.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** A state machine that appends each word to a list, and returns the new length. Each word is a chunk of its own. */
class WordList implements StateMachine {
    /** The query for the length. */
    static final String LENGTH = "?";

    final List<String> words = new ArrayList<>();
    int installs;
    long applied;

    @Override
    public Object runOperation(long index, Object word) {
        applied = index;
        if (!word.equals("") && !word.equals(LENGTH)) {
            words.add((String) word);
        }
        return words.size();
    }

    @Override
    public void takeSnapshot(long index, Consumer<Object> chunks) {
        chunks.accept("");
        words.forEach(chunks);
    }

    @Override
    public void installSnapshot(long index, List<Object> chunks) {
        installs++;
        applied = index;
        words.clear();
        chunks.stream().filter(chunk -> !chunk.equals("")).forEach(word -> words.add((String) word));
    }

    @Override
    public Object getNewTermOperation() {
        return "";
    }
}
