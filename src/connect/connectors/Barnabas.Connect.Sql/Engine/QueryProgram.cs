using System.Collections.Immutable;
using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Engine;

/// <summary>What a query does with a field. SQLite ranks any text above every number, and calculates with it as zero, so the use limits the type.</summary>
[Flags]
internal enum Use
{
    None = 0,

    /// <summary>Calculated with, or ranked against a number.</summary>
    Number = 1,

    /// <summary>Ranked against a time of day.</summary>
    Time = 2,

    /// <summary>Ranked against a date.</summary>
    Date = 4,

    /// <summary>Ranked against a date or time that lacks the notation of <c>datetime()</c>.</summary>
    OtherNotation = 8,

    /// <summary>Ranked against other records or fields.</summary>
    Rank = 16,

    Sort = 32,

    /// <summary>Read with a JSON operator.</summary>
    Json = 64,

    /// <summary>Tested for equality.</summary>
    Equal = 128,
}

/// <summary>A field, or a value at a JSON path in it, whose path is not empty.</summary>
internal sealed record Origin(string Table, string Field, string Path = "");

/// <summary>What is known of a value in SQLite's program: the fields that it may be, and the use that ranking against it implies.</summary>
internal sealed record Operand(ImmutableHashSet<Origin> Origins, Use Implies = Use.None, bool IsText = false, bool IsFraction = false, string? Path = null)
{
    public static Operand Unknown { get; } = new([]);

    public Operand Or(Operand other) =>
        this == other ? this : new(Origins.Union(other.Origins), Implies | other.Implies, IsText || other.IsText, IsFraction || other.IsFraction);
}

/// <summary>
/// Follows the fields through the program that SQLite compiles for a query (https://sqlite.org/opcode.html), so that aliases, subqueries and spelling do not
/// matter. One pass suffices, because SQLite places the code that produces a value before the code that uses it, except for the constants at the end.
/// </summary>
internal sealed class QueryProgram
{
    private const int Unordered = 8;

    private readonly Dictionary<(int Cursor, int Index), Operand> _cells = [];
    private readonly Dictionary<int, int> _aliases = [];
    private readonly Dictionary<int, int> _sortKeys = [];
    private readonly Dictionary<int, Operand[]> _records = [];
    private readonly Dictionary<int, Operand> _registers = [];
    private readonly Dictionary<int, List<KeyValuePair<int, Operand>>> _jumps = [];

    /// <summary>Reads the program of a query that <see cref="Database.PrepareQuery"/> has accepted. The fields are those of the given tables.</summary>
    public QueryProgram(Database database, string sql, IReadOnlyDictionary<string, List<Column>> tables)
    {
        var program = Instruction.Explain(database, sql);
        var constants = program[0].P2;
        foreach (var step in program[constants..].Concat(program[..constants]))
        {
            if (_jumps.Remove(step.Address, out var branches))
                branches.ForEach(branch => _registers[branch.Key] = branch.Value.Or(At(branch.Key)));
            if (step.Table is { } table)
            {
                foreach (var (index, column) in tables.GetValueOrDefault(table, []).Index())
                    _cells[(step.P1, index)] = new([new(table, column.Field)], column.Type == ColumnType.Timestamp ? Use.Time : Use.None);
            }
            Follow(step.Opcode, step.P1, step.P2, step.P3, step.P4, step.P5);
        }
    }

    public Dictionary<Origin, Use> Uses { get; } = [];

    /// <summary>The result's columns, by index.</summary>
    public Dictionary<int, Operand> Results { get; } = [];

    /// <summary>Whether the query has an aggregate, GROUP BY, DISTINCT or OVER.</summary>
    public bool CombinesRows { get; private set; }

    /// <summary>Whether the query reads a function such as <c>json_each</c>, which gives one record several rows.</summary>
    public bool ExpandsRows { get; private set; }

    private static Operand OfText(string text) =>
        new(
            [],
            text is [_, _, _, _, '-', ..] && Instants.Parse(text) is not null ? Use.OtherNotation | (text.Contains(':') ? Use.Time : Use.Date) : Use.None,
            IsText: true,
            Path: text is ['$', .. var path] ? path : $".\"{text}\""
        );

    private void Follow(string opcode, int p1, int p2, int p3, string p4, int p5)
    {
        CombinesRows |= opcode is "Count" or "AggStep" or "ResetSorter" || (opcode, p5) is ("OpenEphemeral", Unordered) || (opcode, p3) is ("SorterInsert", 0);
        ExpandsRows |= opcode == "VOpen";
        var cursor = _aliases.GetValueOrDefault(p1, p1);
        switch (opcode)
        {
            // The branches of CASE and coalesce() write one register.
            case "Goto" or "NotNull":
                _jumps.TryAdd(p2, []);
                _jumps[p2].AddRange(_registers.Where(register => opcode == "Goto" || register.Key == p1));
                break;
            case "Lt" or "Le" or "Gt" or "Ge":
                Rank(At(p1), At(p3));
                break;
            case "Eq" or "Ne":
                Mark(At(p1).Or(At(p3)), Use.Equal);
                break;
            case "SorterOpen" or "OpenEphemeral" when p4.StartsWith("k(", StringComparison.Ordinal):
                _sortKeys[p1] = int.Parse(p4[2..].Split(',', ')')[0], null);
                break;
            case "SorterSort" or "Sort":
                for (var index = 0; index < _sortKeys.GetValueOrDefault(p1); index++)
                    Mark(_cells.GetValueOrDefault((cursor, index), Operand.Unknown), Use.Sort);
                break;
            case "OpenDup" or "SorterData":
                (var alias, var target) = opcode == "OpenDup" ? (p1, p2) : (p3, p1);
                _aliases[alias] = target;
                break;
            case "MakeRecord":
                _records[p3] = Range(p1, p2);
                break;
            case "Insert" or "IdxInsert" or "SorterInsert":
                foreach (var (index, value) in _records.GetValueOrDefault(p2, []).Index())
                    _cells[(cursor, index)] = value.Or(_cells.GetValueOrDefault((cursor, index), value));
                break;
            case "ResultRow":
                foreach (var (index, value) in Range(p1, p2).Index())
                    Results[index] = value.Or(Results.GetValueOrDefault(index, value));
                break;
            case "Copy" or "SCopy" or "Move" or "Null":
                var count = opcode switch
                {
                    "Copy" => p3 + 1,
                    "Move" => p3,
                    "Null" => Math.Max(1, p3 - p2 + 1),
                    _ => 1,
                };
                foreach (var (index, value) in Range(p1, count).Index())
                    _registers[p2 + index] = opcode == "Null" ? Operand.Unknown : value;
                break;
            default:
                if (Compute(opcode, p1, p2, p3, p4, cursor) is var (register, result))
                    _registers[register] = result;
                break;
        }
    }

    private (int Register, Operand Value)? Compute(string opcode, int p1, int p2, int p3, string p4, int cursor) =>
        opcode switch
        {
            "Integer" => (p2, new([], Use.Number, Path: $"[{p1}]")),
            "Int64" or "Real" or "Count" => (p2, new([], Use.Number, IsFraction: opcode == "Real")),
            "String8" => (p2, OfText(p4)),
            "Blob" or "Rowid" or "IdxRowid" or "NewRowid" or "Sequence" or "Not" or "BitNot" or "IsTrue" or "ZeroOrNull" => (p2, Operand.Unknown),
            "And" or "Or" or "BitAnd" or "BitOr" or "ShiftLeft" or "ShiftRight" => (p3, Operand.Unknown),
            "Add" or "Subtract" or "Multiply" or "Divide" or "Remainder" => (p3, Calculate(At(p1).Or(At(p2)))),
            "Concat" => (p3, new([], IsText: true)),
            "Column" => (p3, _cells.GetValueOrDefault((cursor, p2), Operand.Unknown)),
            "VColumn" => (p3, new([], IsFraction: true)),
            "RealAffinity" => (p1, At(p1) with { IsFraction = true }),
            // The affinities B, D and E are TEXT, INTEGER and REAL.
            "Cast" => (p1, p2 == 'E' ? Calculate(At(p1) with { IsFraction = true }) : new([], p2 == 'D' ? Use.Number : Use.None, IsText: p2 == 'B')),
            "Function" or "PureFunc" or "AggStep" => (p3, Call(p4.Split('(')[0], At(p2), opcode == "AggStep" ? At(p2) : At(p2 + 1))),
            "AggValue" => (p3, At(p1)),
            _ => null,
        };

    private Operand Call(string function, Operand first, Operand second) =>
        function switch
        {
            "sum" or "abs" or "ceil" or "ceiling" or "floor" or "trunc" => Calculate(first),
            "avg" or "total" or "round" or "sqrt" or "pow" or "power" or "exp" or "ln" or "log" or "log10" => Calculate(first with { IsFraction = true }),
            "count" or "length" or "unixepoch" => new([], Use.Number),
            "min" or "max" => Rank(first, second),
            "nullif" => first,
            "datetime" or "current_timestamp" => new([], Use.Time, IsText: true),
            "date" or "current_date" => new([], Use.Date | Use.OtherNotation, IsText: true),
            "->" or "->>" or "json_extract" => Extract(first, second.Path),
            _ => Operand.Unknown,
        };

    private Operand Extract(Operand json, string? path)
    {
        Mark(json, Use.Json);
        return new(path is null ? [] : [.. json.Origins.Select(origin => origin with { Path = origin.Path + path })], IsFraction: true);
    }

    private Operand Calculate(Operand input)
    {
        Mark(input, Use.Number);
        return new([], Use.Number, IsFraction: input.IsFraction);
    }

    private Operand Rank(Operand left, Operand right)
    {
        foreach (var (value, other) in (ReadOnlySpan<(Operand, Operand)>)[(left, right), (right, left)])
            Mark(value, other is { IsText: true, Implies: Use.None } ? Use.None : other.Implies | Use.Rank);
        return left.Or(right);
    }

    private void Mark(Operand value, Use use)
    {
        foreach (var origin in value.Origins)
            Uses[origin] = Uses.GetValueOrDefault(origin) | use;
        if (Uses.Count > 10_000)
            throw new QueryException("The query uses more than 10,000 fields and nested values.");
    }

    private Operand At(int register) => _registers.GetValueOrDefault(register, Operand.Unknown);

    private Operand[] Range(int first, int count) => [.. Enumerable.Range(first, count).Select(At)];
}
