using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Storage.Tiered;
using Barnabas.Tiering.Metadata;
using Barnabas.Tiering.Planning;

namespace Barnabas.Tiering.Tests.Planning;

/// <summary>A model of a replica and its store that executes a planner's actions. Each segment has ten offsets and ten bytes.</summary>
internal sealed class PlannedReplica
{
    public const int SegmentSize = 10;

    public static readonly TimeSpan RetentionCheck = TimeSpan.FromMinutes(5);
    public static readonly TimeSpan ListingInterval = RetentionCheck * TierPlanner.RetentionChecksPerListing;

    private long _ids;

    public TierPlanner Planner { get; private set; } = new();

    public RemotePartition Remote { get; } = new(new(new(1, 2), "t", 0));

    /// <summary>The segments that lack an object.</summary>
    public HashSet<RemoteSegment> Removed { get; } = [];

    /// <summary>The segments that are listed, but cannot be read.</summary>
    public HashSet<RemoteSegment> Archived { get; } = [];

    /// <summary>The segments that were intact when this planner last verified them.</summary>
    public HashSet<RemoteSegment> FoundIntact { get; } = [];

    public List<TierAction.ReportLoss> Reports { get; } = [];

    public LogConfig Config { get; set; } = new() { RetentionMs = -1, Tiering = new(-1, -1, false) };

    public bool IsLeader { get; set; } = true;

    public int LeaderEpoch { get; set; }

    public bool IsStoreDown { get; set; }

    public long LogStart { get; set; }

    public long LocalStart { get; set; }

    public long LogEnd { get; set; }

    public long Released { get; private set; }

    public TimeSpan Elapsed { get; set; }

    public int Verifications { get; private set; }

    public int Listings { get; private set; }

    public ReplicaView View =>
        new()
        {
            Log = new()
            {
                LogStartOffset = LogStart,
                LocalLogStartOffset = LocalStart,
                LastStableOffset = LogEnd,
                HighWatermark = LogEnd,
                LogEndOffset = LogEnd,
                Epochs = [new(0, LogStart)],
                Segments = [.. Bases(LocalStart, LogEnd).Select(Closed), new(LogEnd, LogEnd, 0, 0, 0)],
            },
            LogInstance = this,
            ReleasedEndOffset = Released,
            Config = Config,
            Remote = Remote,
            HasMetadataTopic = true,
            IsLeader = IsLeader,
            LeaderEpoch = LeaderEpoch,
            NowMs = 0,
            Elapsed = Elapsed,
            TaskInterval = TimeSpan.FromSeconds(30),
            RetentionCheckInterval = RetentionCheck,
        };

    public List<(long Start, long End)> Loss =>
        Planner.FindLoss(Remote, LogStart, LocalStart, View.Lineage).ConvertAll(range => (range.StartOffset, range.EndOffset));

    public static LocalSegment Closed(long start) => new(start, start + SegmentSize, SegmentSize, 0, 0);

    public static IEnumerable<long> Bases(long from, long to) => Enumerable.Range(0, (int)(to - from) / SegmentSize).Select(i => from + (i * SegmentSize));

    /// <summary>Creates a leader that has uploaded all of its segments, and keeps the last ones local.</summary>
    public static PlannedReplica WithSegments(int count, int local = 0)
    {
        var replica = new PlannedReplica { LogEnd = count * SegmentSize };
        replica.Settle();
        replica.LocalStart = (count - local) * SegmentSize;
        replica.Settle();
        (replica.Verifications, replica.Listings) = (0, 0);
        return replica;
    }

    public RemoteSegment At(long offset) => Remote.Readable(offset, offset + 1)[0];

    public bool IsUsable(RemoteSegment segment) => !Removed.Contains(segment) && !Archived.Contains(segment);

    public RemoteSegment Add(long start, long next, bool isFinished = true, int epoch = 0)
    {
        var segment = new RemoteSegment
        {
            Partition = Remote.Id,
            Id = new Uuid(0, ++_ids),
            StartOffset = start,
            NextOffset = next,
            MaxTimestamp = 0,
            Size = (int)(next - start),
            Epochs = [new(epoch, start)],
        };
        Remote.Add(segment);
        if (isFinished)
            Remote.Update(segment.Id, RemoteSegmentState.CopyFinished, null);
        return segment;
    }

    public void Restart()
    {
        (Planner, Released) = (new(), 0);
        FoundIntact.Clear();
    }

    /// <summary>Advances the clock, and executes actions until none is due.</summary>
    public void Settle(TimeSpan after = default)
    {
        Elapsed += after;
        for (var steps = 0; Enumerable.Range(0, 4).Count(Step) > 0; steps++)
            Assert.True(steps < 10_000, "The planner does not come to rest");
    }

    /// <summary>Runs one of the four loops once. Returns whether it has completed an action.</summary>
    public bool Step(int loop)
    {
        var view = View;
        TierAction? action = loop switch
        {
            0 => Planner.PlanVerification(view),
            1 => Planner.PlanUpload(view, attempt: null),
            2 => Planner.PlanListing(view),
            _ => Planner.PlanDeletion(view),
        };
        if (action is null || (IsStoreDown && action is TierAction.Verify or TierAction.Upload or TierAction.ListObjects or TierAction.DeleteSegments))
            return false;
        Execute(action, view);
        return true;
    }

    private void Execute(TierAction action, ReplicaView view)
    {
        switch (action)
        {
            case TierAction.ReleaseLocalSegments release:
                Released = release.EndOffset;
                break;
            case TierAction.Verify verify:
                Verifications += verify.Segments.Count;
                verify.Segments.ToList().ForEach(Verify);
                break;
            case TierAction.Upload { Segment: var local }:
                Verify(Add(local.BaseOffset, local.NextOffset));
                break;
            case TierAction.ListObjects listing:
                Listings++;
                Planner.OnListed(view, listing.Segments.Where(Removed.Contains));
                break;
            case TierAction.ReportLoss report:
                Reports.Add(report);
                break;
            case TierAction.DeleteSegments deletion:
                foreach (var segment in deletion.Segments)
                {
                    Remote.Update(segment.Id, RemoteSegmentState.DeleteStarted, null);
                    Remote.Update(segment.Id, RemoteSegmentState.DeleteFinished, null);
                    Removed.Add(segment);
                }
                break;
        }
    }

    private void Verify(RemoteSegment segment)
    {
        _ = IsUsable(segment) ? FoundIntact.Add(segment) : FoundIntact.Remove(segment);
        Planner.OnVerified(segment, IsUsable(segment) ? null : "unusable", Elapsed);
    }
}
