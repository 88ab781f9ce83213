using Barnabas.Storage.Disks;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Disks;

public sealed class WritebackPacerTests
{
    private const int Block = WritebackPacer.BlockBytes;
    private readonly Queue<Action> _background = [];
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 6)]
    [InlineData(3, 200)]
    public void Complete_blocks_are_written_back_once_and_dirty_data_stays_bounded(int seed, int fileCount)
    {
        var random = new Random(seed);
        var pacer = new WritebackPacer("/logs", _time, _background.Enqueue);
        var (sizes, writtenBack) = (new long[fileCount], new long[fileCount]);
        var ranges = Enumerable
            .Range(0, fileCount)
            .Select(file => new WritebackPacer.DirtyRange((start, length) => OnWriteback(file, start, length)))
            .ToArray();
        for (var i = 0; i < 20_000; i++)
        {
            var (file, length) = (random.Next(fileCount), random.Next(1, random.Next(10) == 0 ? 3 * Block : 20_000));
            _time.Advance(TimeSpan.FromMilliseconds(20));
            pacer.OnWritten(ranges[file], sizes[file], length);
            sizes[file] += length;
            Assert.InRange(_background.Count, 0, 1);
            if (random.Next(20) > 0)
                continue;
            RunBackground();
            Assert.InRange(sizes.Sum(size => size / Block * Block) - writtenBack.Sum(), 0, WritebackPacer.MaxWaitingBytes);
        }

        Assert.DoesNotContain(0, writtenBack);

        void OnWriteback(int file, long start, long length)
        {
            Assert.Equal((writtenBack[file], sizes[file] / Block * Block), (start, start + length));
            writtenBack[file] += length;
        }
    }

    [Fact]
    public void A_bulk_load_is_written_back_in_larger_steps_and_its_backlog_drains_gradually()
    {
        var pacer = new WritebackPacer("/logs", _time, _background.Enqueue);
        var steps = new List<long>();
        var ranges = Enumerable.Range(0, 6).Select(_ => new WritebackPacer.DirtyRange((_, length) => steps.Add(length))).ToArray();
        var blocks = 0L;

        Write(3 * WritebackPacer.BulkBytesPerSecond, 2000);
        Assert.InRange(steps[^1], 2 * WritebackPacer.MaxWaitingBytes, WritebackPacer.MaxBulkBytes);
        Write(WritebackPacer.BulkBytesPerSecond / 4, 200);
        Assert.InRange(steps[^1], Block, WritebackPacer.MaxWaitingBytes);
        Assert.InRange(blocks * Block - steps.Sum(), 0, WritebackPacer.MaxWaitingBytes);

        void Write(int bytesPerSecond, int blockCount)
        {
            for (var end = blocks + blockCount; blocks < end; )
            {
                var stepCount = steps.Count;
                _time.Advance(TimeSpan.FromSeconds((double)Block / bytesPerSecond));
                pacer.OnWritten(ranges[blocks % ranges.Length], blocks / ranges.Length * Block, Block);
                blocks++;
                RunBackground();
                Assert.InRange(steps.Count - stepCount, 0, 1);
                Assert.InRange(blocks * Block - steps.Sum(), 0, WritebackPacer.MaxWaitingBytes + WritebackPacer.MaxBulkBytes);
            }
        }
    }

    [Fact]
    public void Small_files_start_no_background_work()
    {
        var pacer = new WritebackPacer("/logs", _time, _background.Enqueue);
        for (var file = 0; file < 1000; file++)
            pacer.OnWritten(new((_, _) => Assert.Fail()), 0, Block - 1);
        Assert.Empty(_background);
    }

    [Fact]
    public void A_thread_that_fails_to_start_does_not_fail_the_write_and_is_retried()
    {
        var attempts = 0;
        var pacer = new WritebackPacer("/logs", _time, work => _background.Enqueue(++attempts == 1 ? throw new InsufficientMemoryException() : work));
        var writtenBack = 0L;
        var range = new WritebackPacer.DirtyRange((_, length) => writtenBack += length);
        _time.Advance(TimeSpan.FromSeconds(1));
        pacer.OnWritten(range, 0, 20 * Block);
        _time.Advance(TimeSpan.FromSeconds(1));
        pacer.OnWritten(range, 20 * Block, Block);
        RunBackground();
        Assert.Equal(21 * Block, writtenBack);
    }

    [Fact]
    public void A_directory_does_not_contain_its_namesakes()
    {
        var pacer = new WritebackPacer(Path.GetFullPath("logs"), _time, _background.Enqueue);
        Assert.True(pacer.Contains(Path.GetFullPath("logs/t-0/0.log")));
        Assert.False(pacer.Contains(Path.GetFullPath("logs2/t-0/0.log")));
    }

    [Fact]
    public void Files_can_be_flushed_or_deleted_while_their_writeback_waits()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Writeback is paced only on Linux.");
        var directory = Directory.CreateTempSubdirectory("barnabas-writeback-").FullName;
        try
        {
            var disk = new PhysicalDisk { Pacers = [new(directory, _time, _background.Enqueue)] };
            var bytes = new byte[WritebackPacer.MaxWaitingBytes + Block];
            new Random(1).NextBytes(bytes);
            _time.Advance(TimeSpan.FromSeconds(1));
            using (var deleted = disk.Open(Path.Combine(directory, "deleted"), DiskFileMode.CreateOrTruncate))
                deleted.Write(bytes, 0);
            disk.DeleteFile(Path.Combine(directory, "deleted"));
            using var kept = disk.Open(Path.Combine(directory, "kept"), DiskFileMode.CreateOrTruncate);
            _time.Advance(TimeSpan.FromSeconds(1));
            kept.Write(bytes, 0);
            Assert.Single(_background);
            RunBackground();
            kept.Flush();
            Assert.True(bytes.AsSpan().SequenceEqual(File.ReadAllBytes(Assert.Single(Directory.GetFiles(directory)))));
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private void RunBackground()
    {
        while (_background.TryDequeue(out var work))
            work();
    }
}
