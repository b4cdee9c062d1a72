package dev.rafthttp.cli.decode;

import dev.rafthttp.cli.trace.TraceReader;
import dev.rafthttp.raftpb.Message;
import java.io.PrintStream;
import java.time.Instant;

/** Prints the messages of a trace. In the place of the offset stands the number of the line. */
record TracePrinter(CaptureReader.Printer printer, PrintStream err) implements TraceReader.Sink {
    @Override
    public boolean message(long line, Instant time, Message message) {
        printer.message(line, message, message.getSerializedSize());
        return printer.isRead();
    }

    @Override
    public void gap(String what) {
        err.println("rafthttp decode: " + what);
    }
}
