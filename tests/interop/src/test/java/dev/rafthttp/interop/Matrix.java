package dev.rafthttp.interop;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.reflect.TypeToken;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tries relays with each version of etcd, with each two versions that follow one another, and with upgrades: {@code
 * .ci/etcd-matrix [--write] [PART-OF-A-NAME]...}. With {@code --write}, a result is kept in a file until the same cell is run
 * again, and all of them are written into docs/design/compatibility.md.
 */
final class Matrix {
    private static final Gson GSON =
            new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create();

    private final boolean write;
    private final PrintStream out;
    private final Path results;
    private final Path document;

    Matrix(Path home, boolean write, PrintStream out) {
        this.write = write;
        this.out = out;
        results = home.resolve("tests/interop/compatibility.json");
        document = home.resolve("docs/design/compatibility.md");
    }

    public static void main(String[] args) throws IOException {
        List<String> parts = new ArrayList<>(List.of(args));
        boolean write = parts.remove("--write");
        boolean passed = new Matrix(Checkout.root(), write, System.out).run(parts);
        System.exit(passed ? 0 : 1);
    }

    private boolean run(List<String> parts) throws IOException {
        boolean passed = true;
        List<MatrixPlan> plans = MatrixPlan.all(EtcdRelease.versions());
        for (String part : parts) {
            if (plans.stream().noneMatch(plan -> isMeant(plan, part, plans))) {
                out.println(part + " is in the name of no cell: "
                        + plans.stream().map(MatrixPlan::name).toList());
                return false;
            }
        }
        for (MatrixPlan plan : plans) {
            if (parts.isEmpty() || parts.stream().anyMatch(part -> isMeant(plan, part, plans))) {
                passed &= run(plan);
            }
        }
        if (write) {
            Files.writeString(document, currentDocument());
        }
        return passed;
    }

    /** A whole name means only the cell that has it. */
    private static boolean isMeant(MatrixPlan plan, String part, List<MatrixPlan> plans) {
        boolean isWhole = plans.stream().anyMatch(each -> each.name().equals(part));
        return isWhole ? plan.name().equals(part) : plan.name().contains(part);
    }

    private boolean run(MatrixPlan plan) throws IOException {
        List<EtcdRelease> releases =
                plan.versions().stream().map(EtcdRelease::of).toList();
        out.println("==> " + plan.name());
        Path folder = MemoryFolder.create();
        MatrixCell.Result result =
                new MatrixCell(plan, releases).run(LocalDate.now(ZoneOffset.UTC).toString(), folder);
        if (write) {
            keep(plan.name(), result);
        }
        if (!result.failure().isEmpty()) {
            out.println("FAILED after " + result.steps() + ": " + result.failure() + "; see " + folder);
            return false;
        }
        out.println("passed: " + result);
        Folders.delete(folder);
        return true;
    }

    private void keep(String name, MatrixCell.Result result) throws IOException {
        Map<String, MatrixCell.Result> all = kept();
        all.put(name, result);
        Files.writeString(results, GSON.toJson(all) + "\n");
    }

    /** The last result of each cell, by its name. */
    private Map<String, MatrixCell.Result> kept() throws IOException {
        return new TreeMap<>(
                GSON.fromJson(Files.readString(results), new TypeToken<Map<String, MatrixCell.Result>>() {}));
    }

    /** The document with all results that are kept. */
    private String currentDocument() throws IOException {
        return MatrixReport.withResults(Files.readString(document), MatrixPlan.all(EtcdRelease.versions()), kept());
    }
}
