using System.Text.RegularExpressions;
using Barnabas.Connect.Sql.Tables;
using SQLitePCL;
using static SQLitePCL.raw;

namespace Barnabas.Connect.Sql.Engine;

/// <summary>The resources of one query.</summary>
/// <param name="CacheBytes">The size of the page cache, and of a sort before it spills to disk.</param>
/// <param name="Timeout">The time that SQLite may spend on one run of the query.</param>
/// <param name="Time">The clock.</param>
internal sealed record QueryLimits(long CacheBytes, TimeSpan Timeout, TimeProvider Time)
{
    /// <summary>The size of a page. Large ones suit scans and sorts.</summary>
    public int PageBytes { get; init; } = 16 * 1024;
}

/// <summary>
/// A private SQLite database. It spills to files that SQLite unlinks as it opens them, so a killed process leaves none behind. It has no journal: after a
/// failure other than <see cref="QueryException.IsCausedByData"/>, it must be disposed. Not thread-safe.
/// </summary>
internal sealed partial class Database : IDisposable
{
    private const int MaxValueBytes = 16 * 1024 * 1024;
    private const long MaxWorkingBytes = 256 * 1024 * 1024;
    private const int InstructionsPerCheck = 1000;
    private const string OnlySelect = "A query must be one SELECT statement. It cannot write, attach files, run pragmas or load extensions.";

    private static readonly Lock HeapGate = new();
    private static long s_cacheBytes;

    private readonly sqlite3 _handle;
    private readonly QueryLimits _limits;
    private readonly CancellationToken _stop;
    private readonly List<sqlite3_stmt> _statements = [];
    private bool _runsQuery;
    private long _enteredAt;
    private TimeSpan _spent;

    public Database(QueryLimits limits, CancellationToken stop)
    {
        Batteries_V2.Init();
        (_limits, _stop) = (limits, stop);
        ReserveHeap(limits.CacheBytes);
        Check(sqlite3_open_v2("", out _handle, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, null));
        sqlite3_limit(_handle, SQLITE_LIMIT_LENGTH, MaxValueBytes);
        sqlite3_limit(_handle, SQLITE_LIMIT_ATTACHED, 0);
        Check(sqlite3__create_collation_utf8(_handle, Instants.Collation, null, static (_, left, right) => Instants.Compare(left, right)));
        Check(sqlite3_set_authorizer(_handle, (strdelegate_authorizer)Authorize, null));
        sqlite3_progress_handler(_handle, InstructionsPerCheck, _ => MustInterrupt() ? 1 : 0, null);
        Execute($"PRAGMA page_size={limits.PageBytes}; PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; PRAGMA cache_size=-{limits.CacheBytes / 1024}; BEGIN");
    }

    /// <summary>The columns that the prepared queries read. SQLite omits those of <c>USING</c> and <c>NATURAL</c> joins.</summary>
    public HashSet<(string Table, string Column)> Reads { get; } = [];

    public static string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    public void Execute(string sql) => Check(sqlite3_exec(_handle, sql));

    /// <summary>Prepares a statement of the engine. It lives as long as the database.</summary>
    public sqlite3_stmt Prepare(string sql) => Prepare(sql, out _);

    /// <summary>Prepares a user's query.</summary>
    /// <exception cref="QueryException">It is invalid, or is not a single SELECT statement.</exception>
    public sqlite3_stmt PrepareQuery(string sql)
    {
        _runsQuery = true;
        try
        {
            var query = Prepare(sql, out var rest);
            if (query.IsInvalid || sqlite3_stmt_readonly(query) == 0 || sqlite3_stmt_isexplain(query) != 0 || !OnlyComments().IsMatch(rest ?? ""))
                throw new QueryException(OnlySelect);
            return sqlite3_bind_parameter_count(query) == 0
                ? query
                : throw new QueryException("A query cannot have parameters. Put a name that starts with $, @ or : in double quotes.");
        }
        finally
        {
            _runsQuery = false;
        }
    }

    /// <summary>Runs a statement of the engine to its end.</summary>
    public void Run(sqlite3_stmt statement)
    {
        Check(sqlite3_step(statement));
        sqlite3_reset(statement);
    }

    /// <summary>Starts a run of a user's query, with a new time limit.</summary>
    public void Restart(sqlite3_stmt query)
    {
        sqlite3_reset(query);
        _spent = TimeSpan.Zero;
    }

    /// <summary>Advances a user's query to its next row. The time between calls does not count against the limit.</summary>
    public bool Step(sqlite3_stmt query)
    {
        (_runsQuery, _enteredAt) = (true, _limits.Time.GetTimestamp());
        var code = sqlite3_step(query);
        _runsQuery = false;
        _spent += _limits.Time.GetElapsedTime(_enteredAt);
        Check(code);
        return code == SQLITE_ROW;
    }

    /// <summary>Runs a statement of the engine within the time limit of the current run, and returns its rows as text.</summary>
    public List<string[]> ReadAll(string sql)
    {
        List<string[]> rows = [];
        for (var statement = Prepare(sql); Step(statement); )
            rows.Add([.. Enumerable.Range(0, sqlite3_column_count(statement)).Select(at => sqlite3_column_text(statement, at).utf8_to_string() ?? "")]);
        return rows;
    }

    public void Dispose()
    {
        if (_handle.IsClosed)
            return;
        _statements.ForEach(statement => statement.Dispose());
        _handle.Dispose();
        ReserveHeap(-_limits.CacheBytes);
    }

    // SQLite has one heap per process. Each database adds its cache, and the buffers of a sort.
    private static void ReserveHeap(long cacheBytes)
    {
        lock (HeapGate)
        {
            s_cacheBytes += cacheBytes;
            var limit = s_cacheBytes == 0 ? 0 : MaxWorkingBytes + (4 * s_cacheBytes);
            sqlite3_hard_heap_limit64(limit);
            sqlite3_soft_heap_limit64(limit);
        }
    }

    private sqlite3_stmt Prepare(string sql, out string? rest)
    {
        Check(sqlite3_prepare_v2(_handle, sql, out var statement, out rest));
        _statements.Add(statement);
        return statement;
    }

    private bool MustInterrupt() =>
        _runsQuery && (_stop.IsCancellationRequested || (_enteredAt != 0 && _spent + _limits.Time.GetElapsedTime(_enteredAt) > _limits.Timeout));

    private int Authorize(object state, int action, string first, string second, string database, string view)
    {
        if (!_runsQuery)
            return SQLITE_OK;
        if (action == SQLITE_READ)
            Reads.Add((first, second));
        var isAllowed =
            action is SQLITE_SELECT or SQLITE_READ or SQLITE_RECURSIVE || (action == SQLITE_FUNCTION && second is not ("load_extension" or "fts3_tokenizer"));
        return isAllowed ? SQLITE_OK : SQLITE_DENY;
    }

    private void Check(int code)
    {
        if (code is SQLITE_OK or SQLITE_ROW or SQLITE_DONE)
            return;
        _stop.ThrowIfCancellationRequested();
        var message = sqlite3_errmsg(_handle).utf8_to_string();
        var missing = MissingName().Match(message);
        throw code switch
        {
            SQLITE_AUTH => new QueryException(OnlySelect),
            SQLITE_INTERRUPT => new QueryException($"The query exceeded its time limit of {_limits.Timeout.TotalSeconds:0.###} s."),
            SQLITE_NOMEM => new QueryException($"The query exceeded the memory limit of {MaxWorkingBytes >> 20} MiB for values that cannot spill to disk."),
            SQLITE_TOOBIG => new QueryException($"A value or row exceeded the memory limit of {MaxValueBytes >> 20} MiB.") { IsCausedByData = true },
            SQLITE_FULL or SQLITE_IOERR or SQLITE_CANTOPEN => new QueryException(
                $"Failed to write the query's temporary files: {message}. Set TMPDIR to a writable directory with more space."
            ),
            _ => new QueryException(message)
            {
                MissingTable = missing.Groups["table"] is { Success: true } table ? table.Value : null,
                MissingColumn = missing.Groups["column"] is { Success: true } column ? column.Value : null,
                IsCausedByData = code is SQLITE_ERROR or SQLITE_MISMATCH,
            },
        };
    }

    [GeneratedRegex(
        """\A(no such table: (?<table>.*)|no such column: ("(?<column>.*)" - should this.*|(?<column>.*))|cannot join using column (?<column>.*) - column not.*)\z""",
        RegexOptions.Singleline
    )]
    private static partial Regex MissingName();

    [GeneratedRegex(@"\A(?>[\s;]|--[^\n]*|/\*.*?(\*/|\z))*\z", RegexOptions.Singleline)]
    private static partial Regex OnlyComments();
}
