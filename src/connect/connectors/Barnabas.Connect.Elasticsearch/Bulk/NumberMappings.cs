using System.Text.Json.Nodes;
using Barnabas.Connect.Elasticsearch.Documents;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Elasticsearch.Bulk;

/// <summary>Maps the numeric fields of schemaless documents before the server sees their first values. Belongs to one task.</summary>
internal sealed class NumberMappings(IndexSetup indexes, SinkTaskContext context)
{
    private readonly Dictionary<string, NumberScan> _scans = [];
    private readonly NumberScan _unknown = new(MappedField.Of([]));
    private readonly HashSet<(string Index, string Path)> _reported = [];

    // The combinations of new fields that are left to the server, and the indexes whose mappings the user may not read or change.
    private readonly HashSet<(string Index, string Paths)> _refused = [];
    private readonly HashSet<string> _forbidden = [];

    /// <summary>Has the mappings read again, because an index may have been replaced.</summary>
    public void Expire()
    {
        _scans.Clear();
        _refused.Clear();
    }

    /// <summary>Adds the new numeric fields of a change to the mapping. Returns the path of an integer that the index would round, or null.</summary>
    /// <param name="changes">The changes of a put. The later ones help to choose a type.</param>
    /// <param name="position">The index of the change.</param>
    /// <param name="cancellationToken">Cancels the requests.</param>
    /// <exception cref="DestinationException">A request failed.</exception>
    public async ValueTask<string?> PrepareAsync(List<Change> changes, int position, CancellationToken cancellationToken)
    {
        var change = changes[position];
        if (!change.InfersMapping || _forbidden.Contains(change.Index))
            return null;
        var scan = _scans.GetValueOrDefault(change.Index, _unknown);
        scan.Scan(change.Source!, learns: false);
        if (scan.Unmapped.Count > 0 && !_refused.Contains(KeyOf(scan, change.Index)))
            scan = await ExtendAsync(changes, position, cancellationToken);
        if (scan.Truncated is { } path && _reported.AddBounded((change.Index, path)))
            SearchLogMessages.FractionTruncated(context.Logger, path, change.Index, change.Record.FormatLocation());
        return scan.Rounded;
    }

    private static (string Index, string Paths) KeyOf(NumberScan scan, string index) => (index, string.Join('\n', scan.Unmapped));

    // Each request has the fields of only one document, so that an invalid one does not keep the fields of the others from being mapped.
    private async Task<NumberScan> ExtendAsync(List<Change> changes, int position, CancellationToken cancellationToken)
    {
        var (index, source) = (changes[position].Index, changes[position].Source!);
        try
        {
            var scan = await ReadAsync();
            if (scan.Unmapped.ToList() is not { Count: > 0 } paths)
                return scan;
            foreach (var other in changes.Where(other => other.Index == index && other.InfersMapping))
                scan.Scan(other.Source!, learns: true);
            var refusal = scan.MappingOf(paths) is { } mapping ? await TryPutAsync(index, mapping, cancellationToken) : null;

            // Another task may have mapped some of the fields first, with other types.
            scan = await ReadAsync();
            if (scan.Unmapped.Count == 0)
                return scan;
            if (refusal is not null && scan.Unmapped.Count < paths.Count)
                return await ExtendAsync(changes, position, cancellationToken);
            _refused.AddBounded(KeyOf(scan, index));
            if (refusal is not null && _reported.AddBounded((index, "")))
                SearchLogMessages.MappingNotExtended(context.Logger, index, refusal);
            return scan;
        }
        catch (DestinationException error) when (error.Result.Status == 403 && error.Result.Type != "cluster_block_exception")
        {
            // The user may still write documents.
            SearchLogMessages.MappingNotExtended(context.Logger, index, error.Message);
            _forbidden.AddBounded(index);
            return _unknown;
        }

        async Task<NumberScan> ReadAsync()
        {
            var scan = _scans[index] = new(MappedField.Of(await indexes.ReadMappingAsync(index, cancellationToken)));
            scan.Scan(source, learns: false);
            return scan;
        }
    }

    // Returns the reason if the server rejects the fields. It then judges the document itself.
    private async Task<string?> TryPutAsync(string index, JsonObject mapping, CancellationToken cancellationToken)
    {
        try
        {
            await indexes.PutMappingAsync(index, mapping, cancellationToken);
            return null;
        }
        catch (DestinationException error) when (error.Result is { Status: 400, Type: not "index_closed_exception" })
        {
            return error.Message;
        }
    }
}
