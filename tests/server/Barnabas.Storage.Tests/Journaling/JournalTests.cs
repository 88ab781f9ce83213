using System.Text;
using Barnabas.Protocol;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Tests.Support;
using static Barnabas.Storage.Tests.Journaling.JournalFixture;

namespace Barnabas.Storage.Tests.Journaling;

public sealed class JournalTests : IDisposable
{
    private const string Segment = StorageFixture.LogDir + "/t-0/00000000000000000000.log";

    private readonly JournalFixture _fixture = new JournalFixture().Start();

    private string JournalPath => Assert.Single(_fixture.Journals);

    [Fact]
    public async Task Small_appends_to_many_logs_share_one_flush()
    {
        List<UnifiedLog> logs = [];
        for (var partition = 0; partition < 20; partition++)
            logs.Add(await _fixture.WarmAsync(partition));
        var flushed = _fixture.RecordFlushes();

        logs.ForEach(log => log.AppendAsLeader(Batches.Of("third"), 0));
        Assert.All(logs, log => Assert.Equal(2, log.AcknowledgeableOffset));
        await Task.WhenAll(logs.Select(log => log.FlushAsync(3)));

        Assert.Equal([JournalPath], flushed);
        Assert.All(logs, log => Assert.Equal(3, log.AcknowledgeableOffset));
    }

    [Fact]
    public async Task Bulk_data_is_written_only_to_its_segment()
    {
        var log = await _fixture.WarmAsync();
        var flushed = _fixture.RecordFlushes();
        await WriteAsync(log, new string('x', 2000));
        Assert.Equal([Segment], flushed);
    }

    [Fact]
    public async Task Replay_restores_the_records_that_a_segment_has_lost()
    {
        var log = await _fixture.WarmAsync();
        var flushedBytes = log.SizeInBytes;
        await WriteAsync(log, "third");
        _fixture.Kill(losesPower: true);
        _fixture.Disk.SetLength(Segment, flushedBytes);

        Assert.Equal(["first", "second", "third"], Values(_fixture.Start().Log()));
        Assert.Empty(_fixture.Journals);
        Assert.Empty(_fixture.Logger.Warnings);
    }

    [Fact]
    public async Task A_damaged_frame_keeps_the_only_copy_offline_until_an_operator_drops_just_its_records()
    {
        var log = await _fixture.WarmAsync();
        var flushedBytes = log.SizeInBytes;
        foreach (var value in (string[])["third", "damaged", "fifth", "sixth"])
            await WriteAsync(log, value);
        LosePowerAndDamageFrame(flushedBytes);

        var error = Assert.Throws<KafkaStorageException>(() => _fixture.Start().Log());
        Assert.Contains("the batch at offset 3 is damaged or missing", error.Message, StringComparison.Ordinal);

        _fixture.Manager.Shutdown();
        _fixture.Disk.WriteAtomically($"{log.Directory}/skip-corrupt-batches", "");
        Assert.Equal(["first", "second", "third", "fifth", "sixth"], Values(_fixture.Start().Log()));
    }

    [Fact]
    public async Task A_damaged_frame_with_the_end_of_a_log_is_reported_and_costs_other_logs_nothing()
    {
        var (log, other) = (await _fixture.WarmAsync(), await _fixture.WarmAsync(1));
        var (flushedBytes, otherBytes) = (log.SizeInBytes, other.SizeInBytes);
        await WriteAsync(log, "damaged");
        await WriteAsync(other, "third");
        LosePowerAndDamageFrame(flushedBytes);
        _fixture.Disk.SetLength($"{other.Directory}/{Path.GetFileName(Segment)}", otherBytes);

        Assert.Equal(["first", "second", "third"], Values(_fixture.Start().Log(1)));
        Assert.Equal(3, _fixture.Log().LogEndOffset);
        Assert.Equal("2 3\n", _fixture.Disk.ReadAllText($"{log.Directory}/{LostRecords.FileName}"));
    }

    [Fact]
    public async Task A_damaged_frame_is_harmless_if_the_segment_has_its_records()
    {
        var log = await _fixture.WarmAsync();
        await WriteAsync(log, "damaged");
        await WriteAsync(log, "fourth");
        _fixture.Kill(losesPower: false);
        DamageFrame();

        Assert.Equal(["first", "second", "damaged", "fourth"], Values(_fixture.Start().Log()));
        Assert.Empty(_fixture.Logger.Warnings);
    }

    [Fact]
    public async Task Replay_does_not_undo_a_truncation()
    {
        var log = await _fixture.WarmAsync();
        await WriteAsync(log, "truncated");
        log.TruncateTo(2);
        _fixture.Kill(losesPower: true);
        Assert.Equal(["first", "second"], Values(_fixture.Start().Log()));
    }

    [Fact]
    public async Task Replay_does_not_write_to_a_new_log_of_the_same_name()
    {
        await WriteAsync(await _fixture.WarmAsync(), "deleted");
        _fixture.Manager.AsyncDelete(new("t", 0));
        await _fixture.WarmAsync();
        _fixture.Kill(losesPower: true);
        Assert.Equal(["first", "second"], Values(_fixture.Start().Log()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Replay_leaves_a_log_alone_that_a_program_without_a_journal_has_opened(bool hasWritten)
    {
        var log = await _fixture.WarmAsync();
        var flushedBytes = log.SizeInBytes;
        await WriteAsync(log, "only in the journal");
        _fixture.Kill(losesPower: true);
        _fixture.Disk.SetLength(Segment, flushedBytes);
        using (var workers = new StorageWorkers(_fixture.Time, _fixture.Logger, threads: 0))
        {
            var services = StorageFixture.ServicesOn(_fixture.Disk, _fixture.Time, StorageFixture.SmallDecompression(), workers);
            var directory = new LogDirectoryState(StorageFixture.LogDir, _fixture.Logger);
            using var other = UnifiedLog.Open(services, directory, log.Directory, log.TopicPartition, log.TopicId, StorageFixture.Small, new());
            if (hasWritten)
                other.AppendAsLeader(Batches.Of("other"), 1);
        }

        Assert.Equal(hasWritten ? ["first", "second", "other"] : ["first", "second"], Values(_fixture.Start().Log()));
        Assert.Contains("matches no log", Assert.Single(_fixture.Logger.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_log_whose_journal_is_missing_stays_offline_until_the_journal_returns()
    {
        var log = await _fixture.WarmAsync();
        var flushedBytes = log.SizeInBytes;
        await WriteAsync(log, "third");
        _fixture.Kill(losesPower: true);
        _fixture.Disk.SetLength(Segment, flushedBytes);
        var journal = JournalPath;
        _fixture.Disk.Rename(journal, "/data/elsewhere");

        var error = Assert.Throws<KafkaStorageException>(() => _fixture.Start().Log());
        Assert.Contains($"may be only in the file {Path.GetFileName(journal)}", error.Message, StringComparison.Ordinal);

        _fixture.Manager.Shutdown();
        _fixture.Disk.Rename("/data/elsewhere", journal);
        Assert.Equal(["first", "second", "third"], Values(_fixture.Start().Log()));
    }

    [Fact]
    public async Task A_journal_is_kept_while_a_directory_is_offline_to_which_a_log_may_have_moved()
    {
        var log = await _fixture.WarmAsync();
        var flushedBytes = log.SizeInBytes;
        await WriteAsync(log, "third");
        _fixture.Kill(losesPower: true);
        _fixture.Disk.SetLength(Segment, flushedBytes);
        _fixture.MoveByHand(log.Directory);

        _fixture.Disk.FailsAt = static path => path.StartsWith(OtherLogDir, StringComparison.Ordinal);
        Assert.Single(_fixture.Start().Manager.LiveDirectories);
        _fixture.Manager.Shutdown();
        _fixture.Disk.FailsAt = null;

        Assert.Equal(["first", "second", "third"], Values(_fixture.Start().Log()));
        Assert.Empty(_fixture.Journals);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_marker_or_a_journal_that_another_process_removes_is_reported_and_replaced(bool isJournal)
    {
        _fixture.Manager.StartSchedules();
        var log = await _fixture.WarmAsync();
        await WriteAsync(log, "third");
        Assert.NotEmpty(_fixture.Disk.ReadAllBytes(Assert.Single(Markers())));
        _fixture.Disk.DeleteFile(isJournal ? JournalPath : Markers()[0]);

        _fixture.Time.Advance(TimeSpan.FromMinutes(1));
        await _fixture.WarmAsync();
        var (flushedBytes, flushed) = (log.SizeInBytes, _fixture.RecordFlushes());
        await WriteAsync(log, "last");

        Assert.Equal([JournalPath], flushed);
        Assert.Contains("Another process has removed", Assert.Single(_fixture.Logger.Warnings), StringComparison.Ordinal);
        _fixture.Kill(losesPower: true);
        _fixture.Disk.SetLength(Segment, flushedBytes);
        Assert.Equal(["first", "second", "third", "first", "second", "last"], Values(_fixture.Start().Log()));
    }

    [Fact]
    public async Task A_clean_shutdown_leaves_no_journal_and_no_marker()
    {
        await WriteAsync(await _fixture.WarmAsync(), "third");
        Assert.Single(Markers());
        _fixture.Manager.Shutdown();
        _fixture.Disk.Crash();

        Assert.Empty(_fixture.Journals);
        Assert.Empty(Markers());
        Assert.Equal(["first", "second", "third"], Values(_fixture.Start().Log()));
    }

    [Fact]
    public void Records_that_are_recovered_after_a_process_crash_are_flushed_before_they_are_served()
    {
        _fixture.Log().AppendAsLeader(Batches.Of("in the page cache"), 0);
        _fixture.Kill(losesPower: false);
        var flushed = _fixture.RecordFlushes();
        Assert.Equal(1, _fixture.Start().Log().FlushedOffset);
        Assert.Contains(Segment, flushed);
    }

    [Theory]
    [InlineData(10, "/journal-")]
    [InlineData(2000, Segment)]
    public async Task A_failed_flush_takes_the_directory_offline_and_acknowledges_nothing(int bytes, string failing)
    {
        var log = await _fixture.WarmAsync();
        log.Flusher.OnFlushed = () => Assert.Fail("The flush was reported as successful.");
        _fixture.Disk.FlushFailsAt = path => path.Contains(failing, StringComparison.Ordinal);

        await Assert.ThrowsAsync<KafkaStorageException>(() => WriteAsync(log, new string('x', bytes)));

        Assert.True(log.LogDirectory.IsOffline);
        Assert.Equal(2, log.AcknowledgeableOffset);
    }

    [Fact]
    public async Task A_log_flushes_its_segment_if_the_journal_cannot_be_written_for_lack_of_space()
    {
        var log = await _fixture.WarmAsync();
        var journal = JournalPath;
        _fixture.Disk.IsFullAt = path => path == journal;
        var flushed = _fixture.RecordFlushes();
        await WriteAsync(log, "third");
        Assert.Equal([Segment], flushed);
        Assert.False(log.LogDirectory.IsOffline);
    }

    [Fact]
    public async Task A_quiet_directory_erases_its_journal()
    {
        _fixture.Manager.StartSchedules();
        var log = await _fixture.WarmAsync();
        for (var i = 0; i < 50; i++)
            await WriteAsync(log, "personal data");
        Assert.Contains("personal data", Encoding.Latin1.GetString(_fixture.Disk.ReadAllBytes(JournalPath)), StringComparison.Ordinal);

        _fixture.Time.Advance(TimeSpan.FromMinutes(1));
        _fixture.Time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(-1, _fixture.Disk.ReadAllBytes(JournalPath).AsSpan().IndexOfAnyExcept((byte)0));
        _fixture.Kill(losesPower: true);
        Assert.Equal(52, _fixture.Start().Log().LogEndOffset);
    }

    [Fact]
    public async Task A_busy_directory_does_not_erase_the_journal_that_it_overwrites_anyway()
    {
        _fixture.Manager.StartSchedules();
        var log = await _fixture.WarmAsync();
        for (var i = 0; i < 100; i++)
            await WriteAsync(log, "busy");
        var before = _fixture.Disk.ReadAllBytes(JournalPath);

        _fixture.Time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(before, _fixture.Disk.ReadAllBytes(JournalPath));
    }

    [Fact]
    public async Task FlushAsync_fails_for_records_that_were_truncated()
    {
        var log = await _fixture.WarmAsync();
        var info = log.AppendAsLeader(Batches.Of("truncated"), 0);
        log.TruncateTo(2);
        var error = await Assert.ThrowsAsync<KafkaException>(() => log.FlushAsync(info.LogEndOffset));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, error.ErrorCode);
    }

    [Fact]
    public async Task A_blocked_segment_flush_delays_no_other_log()
    {
        using var fixture = await ThreadedAsync();
        using var release = new ManualResetEventSlim();
        var other = await fixture.WarmAsync(1);
        fixture.Observed.Before = (operation, path) =>
        {
            if (operation == "Flush" && path == Segment)
                release.Wait(TestContext.Current.CancellationToken);
        };

        var bulk = WriteAsync(fixture.Log(), new string('x', 2000));
        await WriteAsync(other, "small");

        Assert.False(bulk.IsCompleted);
        release.Set();
        await bulk;
    }

    [Fact]
    public async Task A_single_requester_runs_the_round_on_its_own_thread()
    {
        using var fixture = await ThreadedAsync();
        var log = fixture.Log();
        var requester = 0;
        List<bool> ranInline = [];
        fixture.Observed.Before = (operation, _) =>
        {
            if (operation == "Flush")
                ranInline.Add(Environment.CurrentManagedThreadId == requester);
        };
        for (var i = 0; i < 6; i++)
        {
            // Leave the storage thread, which runs the waiters' continuations.
            await Task.Yield();
            requester = Environment.CurrentManagedThreadId;
            await WriteAsync(log, "a", requester: 7);
        }

        Assert.Equal([false, false, false, false, true, true], ranInline);
    }

    public void Dispose() => _fixture.Dispose();

    /// <summary>Starts a directory with storage threads, and writes to its first log until that uses the journal.</summary>
    private static async Task<JournalFixture> ThreadedAsync()
    {
        var fixture = new JournalFixture(threads: 2).Start();
        var log = fixture.Log();
        var hasFlushedSegment = true;
        fixture.Observed.Before = (operation, path) => hasFlushedSegment |= operation == "Flush" && path == Segment;
        while (hasFlushedSegment)
        {
            hasFlushedSegment = false;
            await WriteAsync(log, "warm-up");
        }

        return fixture;
    }

    private void LosePowerAndDamageFrame(long flushedBytes)
    {
        _fixture.Kill(losesPower: true);
        _fixture.Disk.SetLength(Segment, flushedBytes);
        DamageFrame();
    }

    private void DamageFrame() => _fixture.Disk.FlipBit(JournalPath, _fixture.Disk.ReadAllBytes(JournalPath).AsSpan().IndexOf("damaged"u8));

    private string[] Markers() => _fixture.Markers(StorageFixture.LogDir + "/t-0");
}
