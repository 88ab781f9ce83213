namespace Barnabas.Connect.Cdc.MySql;

/// <summary>The server's own conversion of a character set, so that the stream's text equals the snapshot's. Immutable.</summary>
internal sealed class CharacterTable
{
    private const int ThreeByteLead = 0x8F;

    // The key is a character's bytes as a big-endian number.
    private readonly Dictionary<int, char> _characters = [];

    /// <summary>Whether the server converts some characters of a set differently from .NET's closest code page.</summary>
    public static bool IsNeeded(string charset) =>
        charset is "sjis" or "ujis" or "eucjpms" or "big5" or "gb2312" or "hebrew" or "tis620" or "koi8u" or "cp866" or "macroman";

    public static async Task<CharacterTable> ReadAsync(SqlSession sql, string charset, CancellationToken cancellationToken)
    {
        List<string> sequences = [$"SELECT CHAR(a.n) AS bytes FROM {Numbers(0)} a"];
        if (charset is "sjis" or "ujis" or "eucjpms" or "big5" or "gb2312")
            sequences.Add($"SELECT CHAR(a.n, b.n) FROM {Numbers(0x81)} a, {Numbers(0x40)} b");
        if (charset is "ujis" or "eucjpms")
            sequences.Add($"SELECT CHAR({ThreeByteLead}, a.n, b.n) FROM {Numbers(0xA1)} a, {Numbers(0xA1)} b");
        var text = $"CONVERT(bytes USING {charset})";
        var query = $"""
            SELECT HEX(bytes), HEX(CONVERT({text} USING utf16)) FROM ({string.Join(" UNION ALL ", sequences)}) sequences
            WHERE CHAR_LENGTH({text}) = 1 AND HEX({text}) = HEX(bytes)
            """;
        var table = new CharacterTable();
        foreach (var row in await sql.QueryAsync(query, cancellationToken))
            if (row is [{ } bytes, { Length: 4 } character])
                table._characters[Convert.ToInt32(bytes, 16)] = (char)Convert.ToInt32(character, 16);
        return table;

        static string Numbers(int first) => $"({string.Join(" UNION ALL ", Enumerable.Range(first, 256 - first).Select(number => $"SELECT {number} n"))})";
    }

    public string Decode(ReadOnlySpan<byte> bytes)
    {
        var text = new System.Text.StringBuilder(bytes.Length);
        while (!bytes.IsEmpty)
        {
            var length = Math.Min(bytes.Length, bytes[0] < 0x80 ? 1 : 3);
            char character;
            while (!_characters.TryGetValue((int)new Binlog.BinlogReader(bytes).ReadBig(length), out character) && length > 1)
                length--;
            text.Append(character == 0 && bytes[0] != 0 ? '?' : character);
            bytes = bytes[length..];
        }
        return text.ToString();
    }
}
