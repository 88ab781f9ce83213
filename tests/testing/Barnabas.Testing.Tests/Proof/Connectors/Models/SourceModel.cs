using Barnabas.Client;
using Barnabas.Testing.Tests.Proof.Operations;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>An acknowledged offset change of a source partition.</summary>
/// <param name="FirstPass">Later offsets must belong to this pass or a later one.</param>
/// <param name="Resets">The number of resets attempted before an alteration, or null if the partition may have no offset.</param>
internal readonly record struct OffsetChange(int FirstPass, int? Resets);

/// <summary>A source whose partitions each grow by three numbered rows per second until the faults end.</summary>
internal sealed class SourceModel : ConnectorModel
{
    internal const int Partitions = 3;
    private const int RowsPerSecond = 3;
    private static readonly TimeSpan LateRowInterval = TimeSpan.FromSeconds(30);

    private readonly List<(int Partition, int FirstRow, bool IsWithoutOffset)> _passes = [];
    private readonly HashSet<SourcePosition> _committed = [];
    private readonly OffsetChange[] _changes = new OffsetChange[Partitions];
    private readonly string _boundary;
    private readonly bool _hasOwnOffsetsTopic;
    private int _resets;

    internal SourceModel(ConnectTrial trial, string name)
        : base(trial, name)
    {
        _hasOwnOffsetsTopic = Random.OneIn(6);
        HasOneOffsetPerPoll = Random.OneIn(2);
        _boundary = trial.Settings.IsExactlyOnce ? Random.Pick("poll", "poll", "interval", "connector") : "poll";
        AbortsRows = _boundary == "connector" && !HasOneOffsetPerPoll && Random.OneIn(2);
    }

    /// <summary>Whether all records of a page have the offset of the page's end, so that a partly committed page loses rows.</summary>
    internal bool HasOneOffsetPerPoll { get; }

    /// <summary>Whether tasks end transactions at individual records, and abort some.</summary>
    internal bool AbortsRows { get; }

    /// <summary>The number of rows in each partition.</summary>
    internal int Rows => RowsDuringFaults + (MayCommitLate ? (int)((Trial.World.Now - Trial.FaultsEndedAt ?? 0) / LateRowInterval.Ticks) : 0);

    private int RowsDuringFaults => 1 + (int)((Trial.FaultsEndedAt ?? Trial.World.Now) * RowsPerSecond / TimeSpan.TicksPerSecond);

    // Without transactions, nothing fences an offset commit that a paused or isolated worker had already sent. It overwrites the next owner's offset,
    // and only that owner's next commit corrects it. Such a source therefore keeps growing slowly.
    private bool MayCommitLate => !Trial.Settings.IsExactlyOnce && Trial.WasDisturbed;

    internal static IReadOnlyDictionary<string, object?> PartitionKey(int partition) => new Dictionary<string, object?> { ["table"] = partition };

    internal bool IsAborted(int row) => AbortsRows && row % 11 == 10;

    internal OffsetChange LastChangeOf(int partition) => _changes[partition];

    internal SourcePosition StartWithoutOffset(int partition) => BeginPass(partition, 0, isWithoutOffset: true);

    /// <summary>Checks a committed offset, which a task or the operator began to read after the given change.</summary>
    internal void OnOffsetRead(int partition, SourcePosition? offset, OffsetChange change)
    {
        if (offset is not null)
            _committed.Add(offset);
        Trial.Hold(Invariant.StoppedTaskCommitsNothing, offset?.IsAfterAbandonment != true, $"an abandoned task of {Name} committed {offset}");
        if (HasAmbiguousChange || MayCommitLate)
            return;
        var isCurrent = offset is null ? change.Resets != _resets : offset.Pass >= change.FirstPass;
        Trial.Hold(Invariant.StoppedTaskCommitsNothing, isCurrent, $"partition {partition} of {Name} has the offset [{offset}] after {change}");
    }

    public override string ToString() => $"{Name}: {Misbehavior}, one offset per poll: {HasOneOffsetPerPoll}, aborts rows: {AbortsRows}";

    internal override Dictionary<string, string> Config()
    {
        var config = base.Config();
        config["connector.class"] = nameof(TestSourceConnector);
        config["transaction.boundary"] = _boundary;
        if (_hasOwnOffsetsTopic)
            config["offsets.storage.topic"] = $"{Name}-offsets";
        return config;
    }

    internal override async Task<string?> CheckOffsetsAsync(RestClient rest)
    {
        OffsetChange[] changes = [.. _changes];
        var response = await rest.CallAsync(this, "GET", "/offsets");
        if (!response.IsSuccess)
            return $"GET /offsets of {Name} returned {response}";
        var offsets = OffsetsIn(response, "table")
            .ToDictionary(entry => entry.Key, entry => SourcePosition.Parse(entry.Value.GetProperty("position").GetString()!));
        for (var partition = 0; partition < Partitions; partition++)
            OnOffsetRead(partition, offsets.GetValueOrDefault(partition), changes[partition]);
        var isAtEnd = offsets.Values.Count(offset => offset.Next >= RowsDuringFaults) == Partitions;
        return isAtEnd ? null : $"{Name} has {Rows} rows and the offsets {response.Body}";
    }

    internal override async Task ChangeOffsetsAsync(RestClient rest, bool resets)
    {
        if (resets)
        {
            var change = new OffsetChange(_passes.Count, Resets: null);
            _resets++;
            if (await SendOffsetsAsync(rest, offsets: null))
                Array.Fill(_changes, change);
            return;
        }
        var altered = Random
            .Shuffled(Enumerable.Range(0, Partitions))
            .Take(Random.Next(1, Partitions + 1))
            .ToDictionary(partition => partition, partition => BeginPass(partition, Random.Next(Rows), isWithoutOffset: false));
        if (!await SendOffsetsAsync(rest, altered.Select(entry => new { partition = PartitionKey(entry.Key), offset = entry.Value.ToOffset() })))
            return;
        foreach (var (partition, position) in altered)
            _changes[partition] = new OffsetChange(position.Pass, _resets);
    }

    internal override async Task CheckOutputAsync(ClientEnvironment environment)
    {
        var rows = (await Stored.ReadAsync(Trial.Cluster.BootstrapServers, Topic, environment)).Select(record => SourcePosition.Parse(record.Value)).ToList();
        var late = rows.Find(row => row.IsAfterAbandonment);
        Trial.Hold(Invariant.StoppedTaskCommitsNothing, late is null, $"an abandoned task of {Name} wrote {late}");
        var stored = rows.ToHashSet();
        foreach (var pass in _committed.GroupBy(offset => offset.Pass))
        {
            var (partition, firstRow, _) = _passes[pass.Key];
            var end = pass.Max(offset => offset.Next);
            var lost = Enumerable.Range(firstRow, end - firstRow).Where(row => !IsAborted(row) && !stored.Contains(new(pass.Key, row))).ToList();
            Trial.Hold(Invariant.NothingIsLost, lost.Count == 0, $"{Name} lost rows {string.Join(", ", lost)} of pass {pass.Key} (partition {partition})");
        }
        if (Trial.Settings.IsExactlyOnce)
            CheckNoDuplicates(rows);
    }

    private void CheckNoDuplicates(List<SourcePosition> rows)
    {
        var wrong = rows.CountBy(row => row).FirstOrDefault(entry => entry.Value > (IsAborted(entry.Key.Next) ? 0 : 1));
        Trial.Hold(Invariant.ExactlyOnceNeverDuplicates, wrong.Key is null, $"{Name} committed {wrong.Key} {wrong.Value} times");
        var starts = rows.Select(row => row.Pass).Distinct().Select(pass => _passes[pass]).Where(pass => pass.IsWithoutOffset).CountBy(pass => pass.Partition);
        foreach (var (partition, count) in starts)
        {
            Trial.Hold(Invariant.ExactlyOnceNeverDuplicates, count <= 1 + _resets, $"{Name} read partition {partition} {count} times after {_resets} resets");
        }
    }

    private SourcePosition BeginPass(int partition, int firstRow, bool isWithoutOffset)
    {
        _passes.Add((partition, firstRow, isWithoutOffset));
        return new SourcePosition(_passes.Count - 1, firstRow);
    }
}
