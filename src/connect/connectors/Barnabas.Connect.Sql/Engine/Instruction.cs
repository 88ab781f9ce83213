namespace Barnabas.Connect.Sql.Engine;

/// <summary>An instruction of the program that SQLite compiles for a query (https://sqlite.org/opcode.html).</summary>
internal sealed record Instruction(int Address, string Opcode, int P1, int P2, int P3, string P4, int P5)
{
    /// <summary>The table that the instruction opens a cursor on, or null.</summary>
    public string? Table { get; private init; }

    /// <summary>Returns the program of a query that <see cref="Database.PrepareQuery"/> has accepted.</summary>
    public static List<Instruction> Explain(Database database, string sql)
    {
        var tables = database.ReadAll("SELECT rootpage, name FROM sqlite_schema WHERE rootpage > 0").ToDictionary(row => row[0], row => row[1]);
        return database
            .ReadAll($"EXPLAIN {sql}")
            .ConvertAll(row => new Instruction(Parse(row[0]), row[1], Parse(row[2]), Parse(row[3]), Parse(row[4]), row[5], Parse(row[6]))
            {
                Table = row[1] == "OpenRead" ? tables.GetValueOrDefault(row[3]) : null,
            });
    }

    private static int Parse(string number) => int.Parse(number, null);
}
