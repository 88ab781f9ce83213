using Barnabas.Client.Admin;
using Barnabas.Tiering.Layouts;
using Barnabas.Tiering.Metadata;
using static Barnabas.Testing.Tests.Tiered.TieredScenario;

namespace Barnabas.Testing.Tests.Tiered;

/// <summary>Tests the deletion of remote segments, and the enabling and disabling of tiered storage.</summary>
public sealed class TieredRetentionTests
{
    private static readonly string[] Disabled = ["remote.storage.enable=false", "remote.log.delete.on.disable=true"];

    [Fact]
    public void Retention_by_size_counts_both_tiers()
    {
        var scenario = new TieredScenario(2);
        scenario.CreateOffloaded([1, 2], 6);

        scenario.ConfigureTopic(Topic, $"retention.bytes={3 * scenario.Log(1).SizeInBytes}");

        AssertStartsAt(scenario, 3, end: 6);
    }

    [Fact]
    public void Retention_by_time_deletes_remote_segments()
    {
        var scenario = new TieredScenario(2);
        scenario.CreateOffloaded([1, 2], 3);
        scenario.World.SkippedTime += TimeSpan.FromHours(2);
        scenario.Append(3);

        scenario.ConfigureTopic(Topic, "retention.ms=3600000");

        AssertStartsAt(scenario, 3, end: 6);
    }

    [Fact]
    public void Uploads_free_a_disk_that_filled_during_an_outage_of_the_store()
    {
        var scenario = new TieredScenario(1, "metadata.log.dir=/metadata");
        scenario.CreateOffloaded([1], 2);
        scenario.Store.IsDown = true;
        scenario.Append(4);
        // The directory fails the test write, but its reserve has space.
        var (node, directory) = (scenario.Cluster.Nodes[0], scenario.Log(1).LogDirectory);
        node.Disk.IsFullAt = path => path.EndsWith(".room.tmp", StringComparison.Ordinal);
        node.Process.Do(() => directory.MarkFull("test", hasWriteFailed: false));

        scenario.Store.Heal();

        scenario.AwaitLocalStart(5);
        Assert.True(directory.IsFull);
        Assert.Equal(Range(0, 6), scenario.Consume());
    }

    [Fact]
    public void The_store_records_the_deleted_offsets_while_it_has_other_segments()
    {
        var scenario = new TieredScenario(1);
        scenario.CreateOffloaded([1], 6);

        scenario.DeleteRecords(2);
        AssertStartsAt(scenario, 2, end: 6);
        var (key, content) = Assert.Single(scenario.Store.Objects, stored => Path.GetFileName(stored.Key) == DeletionMarker.Name);
        Assert.StartsWith("2 ", System.Text.Encoding.ASCII.GetString(content));

        scenario.DeleteRecords(5);
        AssertStartsAt(scenario, 5, end: 6);
        Assert.DoesNotContain(key, scenario.Store.Objects.Keys);
    }

    [Fact]
    public void DeleteRecords_deletes_remote_segments()
    {
        var scenario = new TieredScenario(2);
        scenario.CreateOffloaded([1, 2], 6);

        scenario.DeleteRecords(2);

        AssertStartsAt(scenario, 2, end: 6);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Restart_keeps_the_log_start_offset(bool losesPower)
    {
        var scenario = new TieredScenario(1);
        scenario.CreateOffloaded([1], 6);
        scenario.Store.IsDown = true;
        scenario.DeleteRecords(2);

        if (losesPower)
            scenario.Cluster.Nodes[0].PowerOff();
        scenario.Restart(1);

        Assert.Equal(2, scenario.Log(1).LogStartOffset);
        scenario.Store.Heal();
        Assert.Equal([2, 3, 4], scenario.Consume().Take(3));
    }

    [Fact]
    public void Crash_after_the_deletion_of_segments_that_were_not_uploaded_leaves_no_gap()
    {
        var scenario = new TieredScenario(1, "remote.log.manager.task.interval.ms=10000");
        scenario.CreateOffloaded([1], 3);
        var node = scenario.Cluster.Nodes[0];
        scenario.Store.IsDown = true;
        scenario.Append(4);

        // The request that moves the offset has not written its checkpoint yet.
        node.Process.Do(() => scenario.Log(1).MaybeIncrementLogStartOffset(5));
        scenario.AwaitLocalStart(5);
        node.Kill();
        scenario.Start(node);

        Assert.Equal(5, scenario.Log(1).LogStartOffset);
    }

    [Fact]
    public void Only_total_retention_frees_the_local_disk_while_the_store_is_down()
    {
        var scenario = new TieredScenario(2);
        scenario.CreateOffloaded([1, 2], 3);
        var segmentBytes = scenario.Log(1).SizeInBytes;
        scenario.Store.IsDown = true;
        scenario.Append(6);
        scenario.Advance(3);
        Assert.Equal(2, scenario.Log(1).FirstSegmentBaseOffset);

        scenario.ConfigureTopic(Topic, $"retention.bytes={3 * segmentBytes}");

        scenario.AwaitLocalStart(6);
        scenario.Store.Heal();
        AssertStartsAt(scenario, 6, end: 9);
    }

    [Fact]
    public void No_retention_runs_before_the_remote_log_metadata_is_loaded()
    {
        var scenario = new TieredScenario(3);
        scenario.CreateOffloaded([1], 6);
        scenario.Reassign(RemoteLogRecords.Topic, 3);
        scenario.Await(() => scenario.Registration(RemoteLogRecords.Topic).Replicas is [3]);
        scenario.Stop(scenario.Cluster.Nodes[2]);
        scenario.Restart(1);

        scenario.ConfigureTopic(Topic, $"retention.bytes={3 * scenario.Log(1).SizeInBytes}");
        scenario.Append(2);
        scenario.Advance(5);

        Assert.Null(scenario.Remote(1));
        Assert.Equal((0, 5), (scenario.Log(1).LogStartOffset, scenario.Log(1).LocalLogStartOffset));
        scenario.Cluster.Nodes[2].Start();
        AssertStartsAt(scenario, 5, end: 8);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deleted_topic_leaves_no_objects(bool isLeaderDown)
    {
        var scenario = new TieredScenario(3);
        scenario.CreateOffloaded([1], 4);
        if (isLeaderDown)
            scenario.Stop(scenario.Cluster.Nodes[0]);

        scenario.Delete(Topic);

        scenario.Await(() => scenario.Store.SegmentKeys.Count == 0, seconds: isLeaderDown ? 90 : 2);
    }

    [Fact]
    public void Upload_that_a_killed_leader_abandoned_is_removed()
    {
        var scenario = new TieredScenario(3);
        scenario.CreateTiered([1, 2]);
        scenario.Store.Written = (key, _) => scenario.Store.IsHung |= key.EndsWith(".log", StringComparison.Ordinal);
        scenario.Append(2);
        scenario.Await(() => scenario.Store.IsHung);
        var abandoned = Assert.Single(scenario.Store.SegmentKeys);

        scenario.Cluster.Nodes[0].Kill();
        scenario.Store.Written = null;
        scenario.Store.Heal();

        scenario.Await(() => !scenario.Store.Objects.ContainsKey(abandoned) && scenario.Remote(2)!.Usage.Count == 1);
        Assert.Equal(3, scenario.Store.SegmentKeys.Count);
        Assert.Equal(Range(0, 2), scenario.Consume());
    }

    [Fact]
    public void Enabling_an_existing_topic_uploads_its_segments()
    {
        var scenario = new TieredScenario(2);
        scenario.CreateTiered([1, 2], 1, "remote.storage.enable=false");
        scenario.Append(4);
        scenario.Advance(2);
        Assert.Empty(scenario.StoredOffsets);

        scenario.ConfigureTopic(Topic, "remote.storage.enable=true");

        scenario.AwaitLocalStart(3);
        Assert.Equal(Range(0, 4), scenario.Consume());
    }

    [Fact]
    public void Disabling_deletes_the_remote_segments_and_enabling_again_starts_at_the_local_log()
    {
        var scenario = new TieredScenario(2);
        scenario.CreateOffloaded([1, 2], 4);

        scenario.ConfigureTopic(Topic, Disabled);
        scenario.Append(3);

        scenario.Await(() => scenario.Store.SegmentKeys.Count == 0);
        Assert.Equal(Range(3, 7), scenario.Consume());
        scenario.ConfigureTopic(Topic, "remote.storage.enable=true");
        scenario.AwaitLocalStart(6);
        AssertStartsAt(scenario, 3, end: 7);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void Enabling_again_while_the_leader_is_down_does_not_revert_its_log_start_offset(bool restartsWhileDisabled, bool losesPower)
    {
        var scenario = new TieredScenario(3);
        scenario.CreateOffloaded([1], 4, losesPower ? ["flush.messages=1"] : []);
        scenario.Reassign(RemoteLogRecords.Topic, 1);
        scenario.Await(() => scenario.Registration(RemoteLogRecords.Topic).Replicas is [1]);
        scenario.Store.IsDown = true;
        scenario.ConfigureTopic(Topic, Disabled);
        scenario.Await(() => scenario.Log(1).LogStartOffset == 3);
        if (restartsWhileDisabled)
            scenario.Restart(1);
        if (losesPower)
            scenario.Cluster.Nodes[0].PowerOff();
        else
            scenario.Stop(scenario.Cluster.Nodes[0]);

        scenario.ConfigureTopic(Topic, "remote.storage.enable=true");
        scenario.Start(scenario.Cluster.Nodes[0]);

        Assert.True(scenario.HasLogged("log start offset 3 and log end offset 4."));
        Assert.Equal(3, scenario.Log(1).LogStartOffset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Crash_after_enabling_tiering_does_not_revert_the_earlier_retention(bool hasOldUploads)
    {
        var scenario = new TieredScenario(1);
        scenario.Create(Topic, [1], 1, [$"internal.segment.bytes={SegmentBytes}", "flush.messages=1"]);
        scenario.Append(3);
        if (hasOldUploads)
        {
            scenario.ConfigureTopic(Topic, "remote.storage.enable=true");
            scenario.Await(() => scenario.Log(1).UploadedEndOffset == 2);
            scenario.Store.IsDown = true;
            scenario.DeleteRecords(1);
            scenario.ConfigureTopic(Topic, Disabled);
        }
        scenario.Append(1);
        scenario.ConfigureTopic(Topic, "retention.bytes=1");
        scenario.Await(() => scenario.Log(1).FirstSegmentBaseOffset == 3);
        scenario.ConfigureTopic(Topic, "retention.bytes=-1");
        scenario.ConfigureTopic(Topic, "remote.storage.enable=true");
        scenario.Await(() => scenario.Log(1).Config.Tiering is not null);

        scenario.Cluster.Nodes[0].PowerOff();
        scenario.Restart(1);

        scenario.Await(() => scenario.Log(1).LogStartOffset == 3);
        Assert.Equal([3], scenario.Consume());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Broker_starts_without_remote_storage_after_tiering_is_disabled(int startOffset)
    {
        var scenario = new TieredScenario(1);
        scenario.CreateTiered([1]);
        scenario.Append(startOffset + 1);
        scenario.AwaitLocalStart(startOffset);
        scenario.ConfigureTopic(Topic, Disabled);
        scenario.Await(() => scenario.Log(1).Config.Tiering is null && scenario.StoredOffsets.Count == 0);
        scenario.Append(2);

        scenario.Cluster.Nodes[0].Reconfigure("barnabas.tiered.storage", "");
        scenario.Restart(1);

        Assert.Equal(Range(startOffset, startOffset + 3), scenario.Consume());
    }

    [Theory]
    [InlineData("log-start-offset-checkpoint")]
    [InlineData("log-start-offset-checkpoint", "words-0/leader-epoch-checkpoint")]
    public void Checkpoints_lost_after_a_clean_shutdown_do_not_drop_remote_records(params string[] files)
    {
        var scenario = new TieredScenario(1);
        scenario.CreateOffloaded([1], 4);
        var node = scenario.Cluster.Nodes[0];
        scenario.Stop(node);

        foreach (var file in files)
        {
            Assert.True(node.Disks.FileExists($"/data/{file}"));
            node.Disks.DeleteFile($"/data/{file}");
        }
        scenario.Start(node);

        Assert.Equal(Range(0, 4), scenario.Consume());
    }

    [Fact]
    public void Former_leader_that_missed_the_enabling_does_not_delete_the_uploads_of_its_successor()
    {
        var scenario = new TieredScenario(3);
        var controller = scenario.Cluster.Nodes[scenario.Cluster.Controller!.Value - 1];
        var (former, successor) = (scenario.Cluster.Nodes.First(node => node != controller), scenario.Cluster.Nodes.Last(node => node != controller));
        scenario.CreateOffloaded([former.Id, successor.Id], 3);
        scenario.Reassign(RemoteLogRecords.Topic, successor.Id);
        scenario.Await(() => scenario.Registration(RemoteLogRecords.Topic).Replicas.Length == 1);
        scenario.Store.IsHung = true;
        scenario.ConfigureTopic(Topic, Disabled);
        scenario.Cluster.Network.Cut(former.Machine, controller.Machine);
        scenario.Cluster.Network.Cut(former.Machine, scenario.Cluster.Network.Find("app")!);
        scenario.Await(() => scenario.Registration(Topic).Leader == successor.Id);
        scenario.ConfigureTopic(Topic, "remote.storage.enable=true");
        scenario.Append(2);
        scenario.Advance(1);

        scenario.Store.Heal();
        scenario.Advance(10);

        Assert.Null(scenario.Log(former.Id).Config.Tiering);
        Assert.Equal(Range(2, 5), scenario.Consume());
        Assert.False(scenario.HasLogged("Deleted 1 remote segments"));
    }

    [Fact]
    public void Disabled_copying_keeps_new_segments_local_and_remote_ones_readable()
    {
        var scenario = new TieredScenario(2);
        scenario.CreateOffloaded([1, 2], 3);

        scenario.ConfigureTopic(Topic, "remote.log.copy.disable=true", "local.retention.bytes=-2");
        scenario.Append(3);
        scenario.Advance(2);

        Assert.Equal(Range(0, 2), scenario.StoredOffsets);
        Assert.Equal(Range(0, 6), scenario.Consume());
        scenario.ConfigureTopic(Topic, "remote.log.copy.disable=false");
        AssertStartsAt(scenario, 0, end: 6);
    }

    /// <summary>Asserts that all replicas start at an offset, and that the store has exactly the closed segments from there.</summary>
    private static void AssertStartsAt(TieredScenario scenario, int start, int end)
    {
        scenario.Await(() => scenario.Registration(Topic).Replicas.All(id => scenario.Log(id).LogStartOffset == start));
        scenario.Await(() => scenario.StoredOffsets.SequenceEqual(Range(start, end - 1)));
        Assert.Equal(start, scenario.ListOffset(OffsetSpec.Earliest).Offset);
        Assert.Equal(Range(start, end), scenario.Consume());
    }
}
