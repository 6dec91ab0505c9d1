package lockbench;

import java.io.IOException;
import java.io.StringReader;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;

/** The Redisson settings that lockbench found in the file at `path`. They are on the same lines as in that file. */
final class ConfigFile {
    final MappingNode settings;
    private final String path;

    ConfigFile(String path, String text) throws IOException {
        this.path = path;
        settings = parse(text);
    }

    /** The place of a node, as `path:line`. */
    String place(Node node) {
        return path + ":" + (node.getStartMark().getLine() + 1);
    }

    /** An error at a node. No message may quote a value, because it may be a secret. */
    IOException error(Node node, String message) {
        return new IOException(place(node) + ": " + message);
    }

    /** The text of a scalar; empty for any other node. */
    static String text(Node node) {
        return node instanceof ScalarNode scalar ? scalar.getValue() : "";
    }

    private MappingNode parse(String text) throws IOException {
        // SnakeYAML 2 rejects !!class tags, which Redisson 4 reads like !<class>.
        String verbatim = text.replaceAll("(?<=\\s)!!(\\w+(?:\\.\\w+)+)", "!<$1>");
        try {
            for (Node document : new Yaml().composeAll(new StringReader(verbatim))) {
                if (document instanceof MappingNode mapping) {
                    return mapping;
                }
            }
        } catch (YAMLException error) {
            // The parser's message quotes the file, so keep only its line.
            String line = error instanceof MarkedYAMLException marked ? ":" + (marked.getProblemMark().getLine() + 1) : "";
            throw new IOException(path + line + ": invalid YAML; check the indentation, and quote a value that starts with a symbol");
        }
        throw new IOException(path + ": no Redisson settings");
    }
}
