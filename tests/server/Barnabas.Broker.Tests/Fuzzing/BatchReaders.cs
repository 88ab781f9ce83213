using System.Buffers.Binary;
using System.IO.Hashing;
using Barnabas.Protocol.Records;
using Barnabas.Tests.Support.Processes;

namespace Barnabas.Broker.Tests.Fuzzing;

/// <summary>The reference implementations that fail to read a batch, or read other records than Barnabas.</summary>
[Flags]
public enum Readers
{
    None = 0,
    Java = 1,
    Librdkafka = 2,
    Both = Java | Librdkafka,
}

/// <summary>Runs Apache Kafka's record decoder and librdkafka's consumer, each in one process for all tests of a class. Not thread-safe.</summary>
public sealed class BatchReaders : IDisposable
{
    private PrintingProcess? _java;
    private PrintingProcess? _librdkafka;

    /// <summary>
    /// The record count, and a CRC-32 of each record's offset, timestamp, key, value and headers. Clients decode header keys differently, so a key counts only
    /// up to its first byte that is zero or not ASCII.
    /// </summary>
    /// <param name="bytes">The batch.</param>
    /// <param name="isContentOnly">Whether to omit the offsets and timestamps, which the leader may assign.</param>
    public static string Digest(ReadOnlyMemory<byte> bytes, bool isContentOnly = false)
    {
        var (batch, crc, number) = (new RecordBatch(bytes), new Crc32(), new byte[sizeof(long)]);
        foreach (ref readonly var record in batch.Records())
        {
            AppendNumber(isContentOnly ? 0 : record.Offset);
            AppendNumber(isContentOnly ? 0 : record.Timestamp);
            AppendField(record.Key);
            AppendField(record.Value);
            foreach (var header in record.Headers)
            {
                var end = isContentOnly ? -1 : header.KeyBytes.Span.IndexOfAnyExceptInRange((byte)1, (byte)0x7f);
                AppendField(end < 0 ? header.KeyBytes : header.KeyBytes[..end]);
                AppendField(header.Value);
            }
        }
        return $"{batch.RecordCount} {crc.GetCurrentHashAsUInt32()}";

        void AppendNumber(long value)
        {
            BinaryPrimitives.WriteInt64BigEndian(number, value);
            crc.Append(number);
        }

        void AppendField(ReadOnlyMemory<byte>? field)
        {
            AppendNumber(field?.Length ?? -1);
            crc.Append(field.GetValueOrDefault().Span);
        }
    }

    public async Task<(Readers Failed, string Output)> ReadAsync(ReadOnlyMemory<byte> batch)
    {
        var python = Environment.GetEnvironmentVariable("BARNABAS_TEST_PYTHON");
        Assert.SkipWhen(string.IsNullOrEmpty(python), "BARNABAS_TEST_PYTHON is not set: no Python 3.11 with the peers' wheels");
        var programs = Path.Combine(Repository.Root, "tests", "golden");
        _java ??= new(
            "java",
            [.. JavaTools.Options.Split(' '), "-cp", Path.Combine(Peers.Folder(), "kafka", "libs", "*"), Path.Combine(programs, "DigestBatches.java")]
        );
        _librdkafka ??= new(python!, Path.Combine(programs, "digest_batches.py"));

        var line = Convert.ToBase64String(batch.Span);
        var digests = await Task.WhenAll(CallAsync(_java, line), CallAsync(_librdkafka, line));
        var expected = Digest(batch);
        var failed = (digests[0] == expected ? Readers.None : Readers.Java) | (digests[1] == expected ? Readers.None : Readers.Librdkafka);
        return (failed, $"Barnabas read {expected}, Java {digests[0]}, librdkafka {digests[1]}");
    }

    public void Dispose()
    {
        _java?.Dispose();
        _librdkafka?.Dispose();
    }

    private static async Task<string> CallAsync(PrintingProcess process, string line)
    {
        process.Lines.Clear();
        await process.WriteLineAsync(line);
        await process.WaitForAsync(_ => true);
        return process.Lines[0];
    }
}
