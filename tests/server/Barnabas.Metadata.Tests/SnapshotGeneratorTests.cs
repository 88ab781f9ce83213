using System.Collections.Concurrent;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage.Disks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Metadata.Tests;

public sealed class SnapshotGeneratorTests
{
    private readonly ObservedDisk _disk = new(new MemoryDisk(TimeProvider.System));
    private readonly ConcurrentQueue<long> _finished = new();
    private readonly LocalRaft _raft = new(1);

    public SnapshotGeneratorTests()
    {
        _disk.CreateDirectory("/log");
        _raft.NewSnapshot = id => new SnapshotWriter(_disk, $"/log/{id.Offset}", id, 0, 0, VoterSet.Empty, TimeProvider.System, (written, _) =>
            _finished.Enqueue(written.Offset)
        );
    }

    [Fact]
    public async Task Loader_applies_records_while_a_snapshot_is_blocked_and_finishes_it_when_disposed()
    {
        using var flushMayEnd = new ManualResetEventSlim();
        var (isBlocked, isApplied) = (
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously),
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
        );
        _disk.Before = (operation, _) =>
        {
            if (operation == "Flush" && isBlocked.TrySetResult())
                flushMayEnd.Wait();
        };
        await using (var loader = StartLoader(ownThread: true))
        {
            try
            {
                Append();
                await isBlocked.Task;
                Append();
                loader.Loop.Post(isApplied.SetResult);
                await isApplied.Task;
                Assert.Equal((1, 0), (loader.LastAppliedOffset, _finished.Count));
            }
            finally
            {
                flushMayEnd.Set();
            }
        }
        Assert.Equal([1], _finished);
    }

    [Fact]
    public async Task Loader_writes_the_next_snapshot_after_one_has_failed()
    {
        await using var loader = StartLoader(ownThread: false);
        _disk.Before = (operation, path) =>
        {
            if (operation == "Flush" && path == "/log/1.part")
                throw new IOException("No space left on device");
        };

        Append();
        Append();
        loader.Loop.RunPending();

        Assert.Equal([2], _finished);
        Assert.Equal(["2"], _disk.List("/log").Select(entry => entry.Name));
    }

    [Fact]
    public async Task Loader_writes_no_snapshot_until_it_has_caught_up()
    {
        _raft.QuorumHighWatermark = 3;
        await using var loader = StartLoader(ownThread: false);

        for (var i = 0; i < 3; i++)
            Append();
        loader.Loop.RunPending();

        Assert.Equal([3], _finished);
    }

    private MetadataLoader StartLoader(bool ownThread)
    {
        var loader = new MetadataLoader(
            _raft,
            new MetadataLoaderOptions { OwnThread = ownThread, MaxBytesBetweenSnapshots = 1 },
            TimeProvider.System,
            NullLogger.Instance
        );
        _raft.Register(loader);
        return loader;
    }

    private void Append() =>
        _raft.ScheduleAppend(
            1,
            [MetadataRecordSerde.Serialize(new VersionedRecord(new FeatureLevelRecord { Name = "metadata.version", FeatureLevel = 20 }, 0))]
        );
}
