import java.io.BufferedReader;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.zip.CRC32;
import java.util.zip.CheckedOutputStream;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.BufferSupplier;
import org.apache.kafka.common.utils.Utils;

/** Reads one record batch per line, in Base64, as Kafka's consumer does. Prints the digest that BatchReaders.cs defines, or the error. */
public class DigestBatches {
    public static void main(String[] arguments) throws IOException {
        var input = new BufferedReader(new InputStreamReader(System.in));
        var buffers = BufferSupplier.create();
        for (String line; (line = input.readLine()) != null; ) {
            try {
                System.out.println(digest(MemoryRecords.readableRecords(ByteBuffer.wrap(Base64.getDecoder().decode(line))).firstBatch(), buffers));
            } catch (RuntimeException error) {
                System.out.println(("error: " + error + " " + error.getCause()).replace('\n', ' '));
            }
        }
    }

    private static String digest(RecordBatch batch, BufferSupplier buffers) throws IOException {
        batch.ensureValid();
        var crc = new CRC32();
        var output = new DataOutputStream(new CheckedOutputStream(OutputStream.nullOutputStream(), crc));
        var count = 0;
        try (var records = batch.streamingIterator(buffers)) {
            for (; records.hasNext(); count++) {
                Record record = records.next();
                output.writeLong(record.offset());
                output.writeLong(record.timestamp());
                write(output, record.key() == null ? null : Utils.toArray(record.key()));
                write(output, record.value() == null ? null : Utils.toArray(record.value()));
                for (Header header : record.headers()) {
                    write(output, header.key().split("[^\\x01-\\x7f]", 2)[0].getBytes("US-ASCII"));
                    write(output, header.value());
                }
            }
        }
        return count + " " + crc.getValue();
    }

    private static void write(DataOutputStream output, byte[] bytes) throws IOException {
        output.writeLong(bytes == null ? -1 : bytes.length);
        if (bytes != null)
            output.write(bytes);
    }
}
