package dev.rafthttp.nemesis.trace;

import dev.rafthttp.nemesis.trace.TraceRecord.Connected;
import dev.rafthttp.nemesis.trace.TraceRecord.StepChange;
import java.util.stream.Stream;

/** Draws the whole trace to scale, from left to right: the steps, each member's terms as leader, and the proof. */
final class OverviewChart {
    // In pixels.
    private static final int LEFT = 130;
    private static final int WIDTH = 920;
    private static final int ROW = 40;
    private static final int CHARACTER = 7;

    private static final int TICKS = 5;
    private static final int NAME_LENGTH = 13;

    private final Scene scene;
    private final Markup svg = new Markup();
    private final int bottom;

    OverviewChart(Scene scene) {
        this.scene = scene;
        bottom = ROW * scene.members.size() + 30;
    }

    Markup draw() {
        drawSteps();
        for (long member : scene.members) {
            svg.text("name end", LEFT - 8, y(member), scene.names.of(member), NAME_LENGTH);
            svg.line("member", LEFT, y(member), LEFT + WIDTH, y(member));
        }
        scene.leaderships.forEach(this::drawLeadership);
        scene.restarts.forEach(this::drawRestart);
        scene.proofs.stream().filter(Proof::isFound).forEach(this::drawProof);
        for (int tick = 0; tick <= TICKS; tick++) {
            long time = scene.startMillis + (scene.endMillis - scene.startMillis) * tick / TICKS;
            svg.line("member", x(time), bottom, x(time), bottom + 5);
            svg.text("faint middle", x(time), bottom + 15, scene.elapsed(time));
        }
        return new Markup()
                .add("<svg id='overview' width='{}' height='{}'>{}</svg>", LEFT + WIDTH + 50, bottom + 26, svg);
    }

    private void drawSteps() {
        for (int i = 0; i < scene.steps.size(); i++) {
            StepChange change = scene.steps.get(i);
            int left = x(change.epochMillis());
            int right = x(i + 1 < scene.steps.size() ? scene.steps.get(i + 1).epochMillis() : scene.endMillis);
            change.step().ifPresent(step -> {
                svg.box("step", left, 0, Math.max(2, right - left), bottom, step);
                svg.text("step-name", left + 4, 11, step, (right - left - 4) / CHARACTER);
            });
        }
    }

    private void drawLeadership(Leaders.Leadership leadership) {
        int left = x(scene.timeAt((int) leadership.first()));
        int width = Math.max(3, x(scene.timeAt((int) leadership.last())) - left);
        int y = y(leadership.member());
        String term = Long.toUnsignedString(leadership.term());
        svg.box("leader", left, y - 8, width, 16, "leader of term " + term);
        Stream.of("leader of term " + term, "term " + term, term)
                .filter(label -> label.length() * CHARACTER <= width)
                .findFirst()
                .ifPresent(label -> svg.text("middle", left + width / 2, y, label));
    }

    private void drawRestart(Connected restart) {
        long member = restart.member().value();
        long time = restart.epochMillis();
        if (scene.members.contains(member) && time >= scene.startMillis && time <= scene.endMillis) {
            svg.box("restart", x(time) - 2, y(member) - 11, 5, 22, scene.describe(restart));
        }
    }

    private void drawProof(Proof proof) {
        Arrow arrow = scene.arrows.get(proof.position());
        int x = x(arrow.epochMillis());
        int y = y(arrow.from());
        svg.add("<a href='#proof-{}'>", proof.number());
        svg.line("pin", x, y - 18, x, y - 6);
        // On opposite sides, so that both remain visible when the messages are close.
        svg.badge(x + (proof.number() == 1 ? -8 : 8), y - 18, proof.number());
        svg.add("</a>");
    }

    private int x(long epochMillis) {
        return LEFT
                + (int) ((double) WIDTH
                        * (epochMillis - scene.startMillis)
                        / Math.max(1, scene.endMillis - scene.startMillis));
    }

    private int y(long member) {
        return ROW * scene.members.indexOf(member) + 50;
    }
}
