import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.RandomData;

/** Reads a file with a reader schema, a tab and a writer schema on each line. Prints Java's results for each pair as one line of JSON. */
public class AvroOracle {
    public static void main(String[] arguments) throws IOException {
        var mapper = new ObjectMapper();
        for (var line : Files.readAllLines(Path.of(arguments[0]))) {
            var result = mapper.createObjectNode();
            var reader = parse(line.split("\t")[0], "reader", result);
            var writer = parse(line.split("\t")[1], "writer", result);
            if (reader != null && writer != null) {
                compare(reader, writer, result);
                sample(writer, line.hashCode(), result);
            }
            System.out.write(mapper.writeValueAsBytes(result));
            System.out.println();
        }
    }

    private static Schema parse(String text, String key, ObjectNode result) {
        try {
            var schema = new Schema.Parser().parse(text);
            result.put(key, schema.toString());
            return schema;
        } catch (RuntimeException e) {
            result.put(key + "Error", e.toString());
            return null;
        }
    }

    private static void compare(Schema reader, Schema writer, ObjectNode result) {
        var rules = result.putArray("rules");
        try {
            for (var problem : SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult().getIncompatibilities()) {
                rules.add(problem.getType().name());
            }
        } catch (RuntimeException e) {
            rules.add(e.toString().contains("matches multiple fields") ? "AMBIGUOUS_FIELD_ALIAS" : e.toString());
        }
    }

    private static void sample(Schema schema, long seed, ObjectNode result) throws IOException {
        var binary = new ByteArrayOutputStream();
        var json = new ByteArrayOutputStream();
        try {
            var datum = new RandomData(schema, 1, seed).iterator().next();
            for (var encoder : new Encoder[] {EncoderFactory.get().binaryEncoder(binary, null), EncoderFactory.get().jsonEncoder(schema, json)}) {
                new GenericDatumWriter<Object>(schema).write(datum, encoder);
                encoder.flush();
            }
            result.put("binary", binary.toByteArray());
            result.put("json", json.toString(StandardCharsets.UTF_8));
        } catch (StackOverflowError | IOException | RuntimeException e) {
            // A recursive schema may have no finite value.
            result.put("sampleError", e.getClass().getName());
        }
    }
}
