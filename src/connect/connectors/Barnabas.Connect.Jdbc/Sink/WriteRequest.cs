using System.Data.Common;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>The writes of one round trip. Changes that must keep their order need many small statements, which are sent together.</summary>
internal sealed class WriteRequest(WriteRun run, SinkRecord first, IReadOnlyList<TargetTable> laterTruncations)
{
    private const int MaxSharedRows = 500;

    private readonly List<WriteRun> _runs = [run];
    private int _rows = run.Rows.Count;

    /// <summary>A record of the table, or null if the request writes to several.</summary>
    public SinkRecord? First { get; private set; } = first;

    /// <summary>The first statement of each kind for a table is alone, so that an error in the statement itself identifies the table.</summary>
    public static IEnumerable<WriteRequest> Of(List<(RowBuffer Buffer, SinkRecord First)> buffers)
    {
        HashSet<(string Table, WriteMode Mode)> tried = [];
        WriteRequest? shared = null;
        foreach (var (buffer, first) in buffers)
        {
            foreach (var run in buffer.Runs())
            {
                var isAlone = Truncates(run) || tried.Add((run.Write.Table.Name, run.Write.Mode));
                if (!isAlone && shared?.TryAdd(run) == true)
                    continue;
                if (shared is not null)
                    yield return shared;
                var request = new WriteRequest(run, first, buffer.LaterTruncations);
                shared = isAlone ? null : request;
                if (isAlone)
                    yield return request;
            }
        }

        if (shared is not null)
            yield return shared;
    }

    public Task SendAsync(ISinkDialect dialect, DbTransaction transaction, CancellationToken cancellationToken) =>
        _runs is not [var only] ? dialect.WriteAllAsync(transaction, _runs, cancellationToken)
        : Truncates(only) ? TableTruncation.ApplyAsync(dialect, transaction, only.Write.Table, laterTruncations, cancellationToken)
        : dialect.WriteAsync(transaction, only.Write, only.Rows, cancellationToken);

    private static bool Truncates(WriteRun run) => run.Write is { Mode: WriteMode.Delete, Keys: [] };

    private bool TryAdd(WriteRun next)
    {
        if (_rows + next.Rows.Count > MaxSharedRows)
            return false;
        if (next.Write.Table.Name != _runs[0].Write.Table.Name)
            First = null;
        _runs.Add(next);
        _rows += next.Rows.Count;
        return true;
    }
}
