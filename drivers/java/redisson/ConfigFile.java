package lockbench;

import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/** Finds the Redisson settings in a redisson.yml or a Spring application.yml, and names their lines in that file. */
final class ConfigFile {
    /** An innermost placeholder: ${NAME}, Redisson's ${NAME:-default} or Spring's ${NAME:default}. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([\\w.-]+)(?::([^{}\\n]*))?}");
    private static final Pattern SPRING = Pattern.compile("(?m)^\\uFEFF?(spring|redisson)[.: ]");
    /** Maven replaces @name@ during a build. It is not valid YAML, so it is read as a placeholder. */
    private static final String MAVEN_FILTER = "(?<=: )@([\\w.-]+)@";
    /** Properties may refer to each other in a cycle. */
    private static final int MAX_NESTING = 8;
    private static final String BLOCK = "(.*\\.)?redisson\\.config";
    private static final String REFERENCE = "(.*\\.)?redisson\\.(config|file)";

    final MappingNode settings;
    private final String path;
    /** Maps a zero-based line of the parsed text to its line in the file. */
    private IntUnaryOperator lines = line -> line + 1;

    ConfigFile(String path, String text) throws IOException {
        this.path = path;
        // Redisson resolves placeholders before it parses a file, and Spring afterwards.
        List<MappingNode> documents = SPRING.matcher(text).find()
                ? embedded(activeProperties(parse(text.replaceAll(MAVEN_FILTER, "\\${$1}"))))
                : parse(resolve(text, null));
        if (documents.size() != 1) {
            throw documents.isEmpty()
                    ? new IOException(path + ": no Redisson settings; omit `config` to use Redisson's defaults")
                    : error(documents.get(1), "a second YAML document; keep one Redisson configuration in the file");
        }
        settings = documents.get(0);
    }

    /** The place of a node, as `path:line`. */
    String place(Node node) {
        return path + ":" + lines.applyAsInt(node.getStartMark().getLine());
    }

    /** An error at a node. No message may quote a value, because it may be a secret. */
    IOException error(Node node, String message) {
        return new IOException(place(node) + ": " + message);
    }

    /** The text of a scalar, or the items of a list separated by commas. */
    static String text(Node node) {
        if (node instanceof SequenceNode list) {
            return String.join(",", list.getValue().stream().map(it -> it instanceof ScalarNode item ? item.getValue() : "").toList());
        }
        return node instanceof ScalarNode scalar ? scalar.getValue() : "";
    }

    private List<MappingNode> parse(String text) throws IOException {
        List<MappingNode> documents = new ArrayList<>();
        // SnakeYAML 2 rejects !!class tags, which Redisson 4 reads like !<class>.
        String verbatim = text.replaceAll("(?<=\\s)!!(\\w+(?:\\.\\w+)+)", "!<$1>");
        try {
            for (Node document : new Yaml().composeAll(new StringReader(verbatim))) {
                if (document instanceof MappingNode mapping) {
                    documents.add(mapping);
                } else if (!document.getTag().equals(Tag.NULL)) {
                    throw error(document, "expected YAML keys, such as `singleServerConfig`");
                }
            }
        } catch (YAMLException error) {
            // The parser's message quotes the file, so keep only its line.
            String line = error instanceof MarkedYAMLException marked ? ":" + lines.applyAsInt(marked.getProblemMark().getLine()) : "";
            throw new IOException(path + line + ": invalid YAML; check the indentation, and quote a value that starts with a symbol");
        }
        return documents;
    }

    /** Replaces the placeholders that have a value or a default. `properties` is null outside a Spring file. */
    private static String resolve(String text, Map<String, NodeTuple> properties) {
        String resolved = text;
        for (int depth = 0; depth < MAX_NESTING; depth++) {
            resolved = PLACEHOLDER.matcher(resolved).replaceAll(match -> {
                String name = match.group(1);
                String value = System.getProperty(name, System.getenv(name));
                if (value == null && properties != null && properties.containsKey(name)) {
                    value = text(properties.get(name).getValueNode());
                } else if (value == null && match.group(2) != null) {
                    // For Spring, the hyphen of ${NAME:-1} is part of the default.
                    value = properties == null ? match.group(2).replaceFirst("^-", "") : match.group(2);
                }
                return Matcher.quoteReplacement(value == null ? match.group() : value);
            });
        }
        return resolved;
    }

    /** Collects the entries below `mapping` by their dotted names, as Spring does. */
    private static Map<String, NodeTuple> flatten(String prefix, MappingNode mapping, Map<String, NodeTuple> found) {
        for (NodeTuple entry : mapping.getValue()) {
            String name = prefix + text(entry.getKeyNode());
            // A mapping that contains an alias of itself would never end.
            if (entry.getValueNode() instanceof MappingNode inner && !inner.isTwoStepsConstruction() && !name.matches(BLOCK)) {
                flatten(name + ".", inner, found);
            } else {
                found.put(name, entry);
            }
        }
        return found;
    }

    /** The last property whose name matches, or null. */
    private static NodeTuple find(Map<String, NodeTuple> properties, String names) {
        return properties.keySet().stream().filter(it -> it.matches(names)).reduce((first, last) -> last).map(properties::get).orElse(null);
    }

    /** Merges the documents of the active profiles. If only one document has a Redisson block, it counts as active. */
    private Map<String, NodeTuple> activeProperties(List<MappingNode> parsed) throws IOException {
        List<Map<String, NodeTuple>> documents = parsed.stream().map(it -> flatten("", it, new LinkedHashMap<>())).toList();
        boolean several = documents.stream().filter(it -> find(it, REFERENCE) != null).count() > 1;
        Map<String, NodeTuple> merged = new LinkedHashMap<>();
        for (Map<String, NodeTuple> document : documents) {
            NodeTuple condition = find(document, "spring\\.(profiles|config\\.activate\\.on-profile)");
            if (condition == null) {
                merged.putAll(document);
                continue;
            }
            List<String> wanted = profiles(condition, merged);
            List<String> active = profiles(merged.get("spring.profiles.active"), merged);
            boolean hasBlock = find(document, REFERENCE) != null;
            boolean plain = (String.join("", wanted) + String.join("", active)).matches("[\\w.-]*")
                    && find(merged, "spring\\.profiles\\.(include|group|default).*") == null;
            if (hasBlock && several && !plain) {
                throw error(condition.getKeyNode(),
                        "cannot tell whether this profile is active; save the Redisson block to test as a file of its own");
            }
            if ((hasBlock && !several) || !Collections.disjoint(wanted, active)) {
                merged.putAll(document);
            }
        }
        if (several && find(merged, REFERENCE) == null) {
            throw new IOException(path + ": no active profile has a Redisson block; set `spring.profiles.active` in the file");
        }
        return merged;
    }

    private static List<String> profiles(NodeTuple entry, Map<String, NodeTuple> properties) {
        String names = entry == null ? "default" : resolve(text(entry.getValueNode()), properties);
        return Arrays.asList(names.trim().split("\\s*,\\s*"));
    }

    /** Parses the Redisson block among Spring properties. */
    private List<MappingNode> embedded(Map<String, NodeTuple> properties) throws IOException {
        NodeTuple entry = find(properties, find(properties, BLOCK) == null ? REFERENCE : BLOCK);
        if (entry == null) {
            throw new IOException(path + ": no `spring.redis.redisson.config` block; "
                    + "set `config` to the file that has your Redisson settings, or omit it to use Redisson's defaults");
        }
        if (entry.getValueNode() instanceof MappingNode) {
            throw error(entry.getKeyNode(), "Spring reads this block only as text; write `config: |`");
        }
        String block = text(entry.getValueNode());
        if (block.matches("[^\\s{]+")) {
            throw error(entry.getKeyNode(), "the Redisson settings are in another file; set `config` to that file");
        }
        // Only a literal block keeps its line breaks. An error in any other names the start of the block.
        boolean literal = entry.getValueNode() instanceof ScalarNode scalar && scalar.getScalarStyle() == ScalarStyle.LITERAL;
        int start = entry.getValueNode().getStartMark().getLine() + 1;
        lines = line -> literal ? start + 1 + line : start;
        return parse(resolve(block, properties));
    }
}
