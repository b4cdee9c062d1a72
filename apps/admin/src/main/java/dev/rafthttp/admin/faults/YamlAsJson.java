package dev.rafthttp.admin.faults;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.io.Reader;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;

/** Reads a YAML document in the form of JSON. Every value is text, as written: YAML would change some IDs into numbers. */
final class YamlAsJson {
    private YamlAsJson() {}

    /** @throws IllegalArgumentException if it is not YAML, or not a map. It names the line */
    static JsonObject read(Reader reader) {
        Node content;
        try {
            content = new Yaml().compose(reader);
        } catch (MarkedYAMLException e) {
            int line = e.getProblemMark() == null ? 1 : e.getProblemMark().getLine() + 1;
            throw new IllegalArgumentException("line " + line + ": " + e.getProblem(), e);
        } catch (YAMLException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        if (!(content instanceof MappingNode map)) {
            throw new IllegalArgumentException("expected keys and values");
        }
        return element(map, false).getAsJsonObject();
    }

    private static JsonObject object(MappingNode map, boolean isAnchored) {
        JsonObject object = new JsonObject();
        for (NodeTuple each : map.getValue()) {
            int line = each.getKeyNode().getStartMark().getLine() + 1;
            if (!(each.getKeyNode() instanceof ScalarNode key)) {
                throw new IllegalArgumentException("line " + line + ": expected a word as the key");
            }
            if (object.has(key.getValue())) {
                throw new IllegalArgumentException("line " + line + ": " + key.getValue() + " is there twice");
            }
            object.add(key.getValue(), element(each.getValueNode(), isAnchored));
        }
        return object;
    }

    /** @param withinAnchored whether a list or map around the node has an anchor */
    private static JsonElement element(Node node, boolean withinAnchored) {
        boolean hasAnchor = node.getAnchor() != null && !(node instanceof ScalarNode);
        if (hasAnchor && withinAnchored) {
            // It could contain itself, or double in size with each line.
            throw new IllegalArgumentException("line " + (node.getStartMark().getLine() + 1) + ": &" + node.getAnchor()
                    + " is used within a list or map that has an anchor: expected no nested anchors");
        }
        boolean isAnchored = withinAnchored || hasAnchor;
        if (node instanceof MappingNode map) {
            return object(map, isAnchored);
        }
        if (node instanceof SequenceNode list) {
            JsonArray array = new JsonArray();
            list.getValue().forEach(each -> array.add(element(each, isAnchored)));
            return array;
        }
        return new JsonPrimitive(((ScalarNode) node).getValue());
    }
}
