package dev.rafthttp.nemesis.trace;

import org.eclipse.jetty.util.StringUtil;

/** Builds HTML and SVG from constant templates. Escapes every argument that is not itself markup. */
final class Markup {
    private final StringBuilder content = new StringBuilder();

    /** Appends a line, in which each {@code {}} is replaced with the next argument. */
    Markup add(String template, Object... arguments) {
        int from = 0;
        for (Object argument : arguments) {
            int at = template.indexOf("{}", from);
            content.append(template, from, at)
                    .append(
                            argument instanceof Markup markup
                                    ? markup.toString()
                                    : StringUtil.sanitizeXmlString(argument.toString()));
            from = at + 2;
        }
        content.append(template, from, template.length()).append('\n');
        return this;
    }

    /** Appends SVG text. If it has more characters than fit, it is shortened and a tooltip shows all of it. */
    void text(String style, int x, int y, String text, int maxLength) {
        if (text.length() <= maxLength) {
            add("<text class='{}' x='{}' y='{}'>{}</text>", style, x, y, text);
        } else if (maxLength > 1) {
            add(
                    "<text class='{}' x='{}' y='{}'>{}…<title>{}</title></text>",
                    style,
                    x,
                    y,
                    text.substring(0, maxLength - 1),
                    text);
        }
    }

    void text(String style, int x, int y, String text) {
        text(style, x, y, text, text.length());
    }

    void line(String style, int x1, int y1, int x2, int y2) {
        add("<line class='{}' x1='{}' y1='{}' x2='{}' y2='{}'/>", style, x1, y1, x2, y2);
    }

    void box(String style, int x, int y, int width, int height, String tooltip) {
        add(
                "<rect class='{}' x='{}' y='{}' width='{}' height='{}'><title>{}</title></rect>",
                style,
                x,
                y,
                width,
                height,
                tooltip);
    }

    /** Appends the number of a proof in a circle. */
    void badge(int x, int y, int number) {
        add("<g class='badge'><circle cx='{}' cy='{}' r='9'/><text x='{}' y='{}'>{}</text></g>", x, y, x, y, number);
    }

    @Override
    public String toString() {
        return content.toString();
    }
}
