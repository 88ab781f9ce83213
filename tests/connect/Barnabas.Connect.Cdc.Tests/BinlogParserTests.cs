using System.IO.Hashing;
using Barnabas.Connect.Cdc.MySql;
using Barnabas.Connect.Cdc.MySql.Binlog;
using Barnabas.Connect.Cdc.MySql.Ddl;
using Barnabas.Connect.Errors;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Cdc.Tests;

public sealed class BinlogParserTests
{
    private const string Source = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

    // {"a": [1, "b"]}
    private static readonly byte[] Json = Convert.FromHexString("00010018000B000100020C006102000C000501000C0A000162");

    // The columns are INT, VARCHAR(20), DECIMAL(10,2), TIME(3), DATETIME, JSON, ENUM and BIT(10), with signs, character sets, labels and a key.
    private static readonly byte[] Map = Convert.FromHexString("08030FF61312F5FE100B50000A02030004F7010201FE01010002012D0603010161080100");
    private static readonly byte[] Row =
    [
        .. Convert.FromHexString("00010000000161" + "8000000C22" + "8010000064" + "99B32C5640" + "19000000"),
        .. Json,
        1,
        2,
        3,
    ];

    [Fact]
    public void A_row_is_decoded() =>
        Assert.Equal([1L, "a", "12.34", 3_600_010_000L, new LocalTime(2024, 4, 22, 19_500_000_000), """{"a":[1,"b"]}""", "a", 515L], Decode(Map, Row));

    [Fact]
    public void A_row_image_without_some_columns_has_null_for_them()
    {
        var map = TableMap.Parse(Convert.FromHexString("04030303080000"), isMariaDb: true);
        var reader = new BinlogReader(Convert.FromHexString("FC0100000007000000"));
        MySqlColumn[] columns = [new("id", "int", false), new("twice", "int", true) { IsGenerated = true }, new("net", "int", true)];

        Assert.Equal([1L, null, 7L], new RowDecoder(map, columns, _ => true, new Dictionary<string, CharacterTable>()).Read(ref reader, [0b0101]));
    }

    [Fact]
    public void A_vector_is_converted_from_the_binlog_and_from_the_driver()
    {
        var config = new Config.CdcConfig(
            MySqlDatabase.MySql,
            new Dictionary<string, string>
            {
                ["topic.prefix"] = "p",
                ["database.hostname"] = "localhost",
                ["database.user"] = "u",
            }
        );
        var type = new MySqlTypes(config).Define(new(new("d", "t"), [new("v", "vector", true)], [])).Columns[0].Type;

        Assert.All((object[])[BitConverter.GetBytes(1.5f), new ReadOnlyMemory<float>([1.5f])], raw =>
            Assert.Equal(new List<object?> { 1.5f }, type.Convert(raw))
        );
    }

    [Fact]
    public void Corrupt_input_is_decoded_or_rejected_without_another_exception_or_a_large_allocation()
    {
        byte[] variables = Convert.FromHexString("0000000001" + "010000200000000000" + "0603737464" + "042D002D000800" + "0C016400" + "8200");
        byte[] query =
        [
            .. new byte[8],
            1,
            0,
            0,
            (byte)variables.Length,
            0,
            .. variables,
            .. "d\0alter table `t` add (a int, b enum('x')), /*!5 rename to u */"u8,
        ];
        var inner = Frame(EventType.Query, query, hasChecksum: false);
        byte[] payload = [2, 1, 0, 3, 1, (byte)inner.Length, 0, .. RawBatches.Compress(Protocol.Compression.CompressionType.Zstd, inner)];
        foreach (var seed in TestSeeds.Range(3000))
        {
            var random = new Random(seed);
            var before = GC.GetAllocatedBytesForCurrentThread();
            Check(() => Decode(Mutate(Map), Row));
            Check(() => Decode(Map, Mutate(Row)));
            Check(() => BinaryJson.ToText(Mutate(Json)));
            Check(() => Read(Frame((EventType)random.Next(256), Mutate(query))));
            Check(() => Read(Frame(random.Next(2) == 0 ? EventType.Query : EventType.CompressedQuery, Mutate(query))));
            Check(() => Read(Frame(EventType.TransactionPayload, Mutate(payload))));
            Check(() => Read(Mutate(Frame(EventType.FormatDescription, query))));
            Assert.True(GC.GetAllocatedBytesForCurrentThread() - before < 8 << 20, $"seed {seed}");

            void Check(Action parse)
            {
                if (Record.Exception(parse) is { } error and not ConnectException)
                    Assert.Fail($"seed {seed}: {error}");
            }

            byte[] Mutate(byte[] valid)
            {
                var bytes = valid[..(random.Next(4) == 0 ? random.Next(valid.Length + 1) : valid.Length)];
                for (var changes = random.Next(1, 4); changes > 0 && bytes.Length > 0; changes--)
                    bytes[random.Next(bytes.Length)] = (byte)(random.Next(3) == 0 ? random.Next(250, 256) : random.Next(random.Next(2) == 0 ? 20 : 256));
                return bytes;
            }
        }
    }

    [Fact]
    public void An_event_with_a_wrong_checksum_is_rejected()
    {
        var bytes = Frame(EventType.Xid, new byte[8]);
        bytes[20] = 1;

        Assert.Throws<MalformedBinlogException>(() => Read(bytes));
    }

    [Fact]
    public void GTID_intervals_merge_in_any_order() =>
        Assert.Equal($"{Source}:1-7:9-9", new GtidSet($"{Source}:9:6-7,\n{Source.ToUpperInvariant()}:1-3:2-5").ToString());

    [Fact]
    public void Events_without_a_position_follow_the_previous_event()
    {
        using var framer = new EventFramer();
        var gtid = framer.Read(Frame(EventType.MariaDbGtid, new byte[19]));
        var (first, second) = (framer.Read(Unpositioned()), framer.Read(Unpositioned()));

        Assert.Equal([gtid.End.Offset, gtid.End.Offset + 33], [first.Start.Offset, second.Start.Offset]);

        static byte[] Unpositioned()
        {
            var bytes = Frame(EventType.WriteRowsV1, new byte[10])[..^4];
            bytes[14] = 0;
            return [.. bytes, .. Crc32.Hash(bytes)];
        }
    }

    private static object?[] Decode(byte[] description, byte[] row)
    {
        var map = TableMap.Parse(description, isMariaDb: false);
        var columns = map.Columns.Select(column => MySqlColumn.From("c", column, column.IsString ? "utf8mb4" : null) ?? new("c", "blob", true)).ToList();
        var reader = new BinlogReader(row);
        return new RowDecoder(map, columns, _ => true, new Dictionary<string, CharacterTable>()).Read(ref reader);
    }

    private static void Read(byte[] bytes)
    {
        using var framer = new EventFramer();
        for (var read = framer.Read(bytes); ; read = framer.ReadUnpacked())
        {
            if (read.IsQuery)
                LoggedStatement.Read(read, ModelMySqlServer.Dialect(isMariaDb: true));
            if (!framer.IsUnpacking)
                return;
        }
    }

    private static byte[] Frame(EventType type, byte[] body, bool hasChecksum = true)
    {
        byte[] bytes = [0, 0, 0, 0, (byte)type, 1, 0, 0, 0, .. BinlogDump.Little(19 + body.Length + (hasChecksum ? 4 : 0), 4), 0, 1, 0, 0, 0, 0, .. body];
        return hasChecksum ? [.. bytes, .. Crc32.Hash(bytes)] : bytes;
    }
}
