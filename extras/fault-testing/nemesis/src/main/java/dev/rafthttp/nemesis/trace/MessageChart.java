package dev.rafthttp.nemesis.trace;

import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.nemesis.faults.FaultAction;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Draws the selected messages from top to bottom, one in each row, so that no labels overlap. Arrows are horizontal
 * because a trace has only one time for each message.
 */
final class MessageChart {
    // In pixels.
    private static final int LEFT = 150;
    private static final int ROW = 20;
    private static final int LABEL_WIDTH = 530;
    private static final int CHARACTER = 7;
    private static final int BOLD_CHARACTER = 9;

    private final Scene scene;
    private final int spacing;
    private final int labelX;
    private final int width;
    private final Markup background = new Markup();
    private final Markup foreground = new Markup();
    private final Deque<Banner> banners;

    /** The center of each shown message's row, by position. */
    private final NavigableMap<Integer, Integer> rows = new TreeMap<>();

    /** The center of the next row. */
    private int y = ROW / 2;

    /** The position of the first message that has been neither drawn nor counted as omitted. */
    private int next;

    /** A row across the chart, for something other than a message. */
    private record Banner(long epochMillis, String style, String text) {}

    MessageChart(Scene scene) {
        this.scene = scene;
        banners = new ArrayDeque<>(banners(scene));
        spacing = scene.members.size() <= 3 ? 180 : 120;
        labelX = LEFT + spacing * (scene.members.size() - 1) + 60;
        width = labelX + LABEL_WIDTH;
    }

    private static List<Banner> banners(Scene scene) {
        long first = scene.timeAt(scene.shown.first());
        // Of the changes before the first message, only the last is still in effect.
        long earlier = scene.steps.stream()
                .filter(change -> change.epochMillis() <= first)
                .count();
        Stream<Banner> steps = scene.steps.stream()
                .skip(Math.max(0, earlier - 1))
                .map(change ->
                        new Banner(change.epochMillis(), "step", change.step().orElse("all faults are removed")));
        Stream<Banner> restarts = scene.restarts.stream()
                .filter(restart -> restart.epochMillis() >= first)
                .map(restart -> new Banner(restart.epochMillis(), "restart", scene.describe(restart)));
        return Stream.concat(steps, restarts)
                .sorted(Comparator.comparingLong(Banner::epochMillis))
                .toList();
    }

    Markup draw() {

        for (int position : scene.shown) {
            drawBanners(scene.timeAt(position), position);
            omitUntil(position);
            drawMessage(position);
        }
        drawBanners(Long.MAX_VALUE, scene.arrows.size());
        omitUntil(scene.arrows.size());

        Markup heading = new Markup();
        int height = y - ROW / 2;
        for (long member : scene.members) {
            heading.text("name middle", x(member), 14, scene.names.of(member), spacing / BOLD_CHARACTER);
            background.line("member", x(member), 0, x(member), height);
        }
        scene.leaderships.forEach(this::drawLeadership);
        return new Markup()
                .add("<svg id='members' width='{}' height='28'>{}</svg>", width, heading)
                .add("<svg id='messages' width='{}' height='{}'>{}{}</svg>", width, height, background, foreground);
    }

    private void drawBanners(long untilMillis, int nextShown) {
        while (!banners.isEmpty() && banners.element().epochMillis() <= untilMillis) {
            Banner banner = banners.remove();
            int position = next;
            while (position < nextShown && scene.timeAt(position) < banner.epochMillis()) {
                position++;
            }
            omitUntil(position);
            drawTime(banner.epochMillis(), drawBanner(banner.style(), banner.text()));
        }
    }

    private void omitUntil(int position) {
        if (position > next) {
            long dropped = scene.arrows.subList(next, position).stream()
                    .filter(Arrow::isDropped)
                    .count();
            drawBanner(
                    "gap",
                    "⋮ " + LogText.count(position - next, "message") + " not shown"
                            + (dropped == 0 ? "" : " (" + dropped + " dropped)"));
            next = position;
        }
    }

    /** Returns the center of the banner's row. */
    private int drawBanner(String style, String text) {
        foreground.box(style, 0, y - ROW / 2, width, ROW, text);
        foreground.text(style + "-name", LEFT - 2, y, text, (width - LEFT) / CHARACTER);
        y += ROW;
        return y - ROW;
    }

    private void drawTime(long epochMillis, int center) {
        foreground.text("faint end", 76, center, scene.elapsed(epochMillis));
    }

    private void drawMessage(int position) {
        Arrow arrow = scene.arrows.get(position);
        List<Proof> proofs = scene.proofs.stream()
                .filter(proof -> proof.position() == position)
                .toList();
        String fault = faultOf(arrow);
        if (!proofs.isEmpty()) {
            background.box("highlight", 0, y - ROW / 2, width, ROW * (1 + proofs.size()), "proof");
        }
        String kind =
                arrow.type().contains("Vote") ? "election" : arrow.type().endsWith("Resp") ? "response" : "request";
        foreground.add("<g class='message {} {}'>", proofs.isEmpty() ? kind : "proof", fault);
        drawTime(arrow.epochMillis(), y);
        drawArrow(arrow);
        foreground.text("type", labelX, y, arrow.type());
        foreground.add(
                "<text x='{}' y='{}'>{} <tspan class='fault' dx='6'>{}</tspan></text>",
                labelX + 130,
                y,
                arrow.details(),
                fault);
        rows.put(position, y);
        y += ROW;
        for (Proof proof : proofs) {
            foreground.add("<g id='proof-{}' class='claim'>", proof.number());
            foreground.badge(labelX + 9, y - 1, proof.number());
            foreground.text(
                    "says",
                    labelX + 24,
                    y - 1,
                    scene.names.replaceIds(proof.observation().says()),
                    LABEL_WIDTH / CHARACTER - 10);
            foreground.add("</g>");
            y += ROW;
        }
        foreground.add("</g>");
        next = position + 1;
    }

    private static String faultOf(Arrow arrow) {
        FaultAction fault = arrow.fault();
        if (fault == null) {
            return arrow.isRepeat() ? "repeated" : "";
        }
        return switch (fault) {
            case DROP, CUT -> "dropped";
            case DELAY, REORDER, THROTTLE -> "delayed";
            case DUPLICATE -> "duplicated";
        };
    }

    private void drawArrow(Arrow arrow) {
        int from = x(arrow.from());
        int direction = x(arrow.to()) < from ? -1 : 1;
        int tip = x(arrow.to()) - direction * (arrow.isDropped() ? 24 : 2);
        foreground.add("<circle cx='{}' cy='{}' r='3'/>", from, y);
        foreground.line("shaft", from, y, tip, y);
        if (arrow.isDropped()) {
            foreground.add("<path class='cross' d='M{} {}m-5 -5l10 10m0 -10l-10 10'/>", tip, y);
        } else {
            foreground.add("<path d='M{} {}l{} -4v8z'/>", tip + direction, y, -10 * direction);
        }
    }

    private void drawLeadership(Leaders.Leadership leadership) {
        NavigableMap<Integer, Integer> during =
                rows.subMap((int) leadership.first(), true, (int) leadership.last(), true);
        if (!during.isEmpty()) {
            int top = Collections.min(during.values()) - ROW / 2;
            int bottom = Collections.max(during.values()) + ROW / 2;
            background.box(
                    "leader",
                    x(leadership.member()) - 7,
                    top,
                    14,
                    bottom - top,
                    "leader of term " + Long.toUnsignedString(leadership.term()));
        }
    }

    private int x(long member) {
        return LEFT + spacing * scene.members.indexOf(member);
    }
}
