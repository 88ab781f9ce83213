using Barnabas.Storage.Tiered;
using Barnabas.Tiering;
using static Barnabas.Testing.Tests.Tiered.TieredScenario;

namespace Barnabas.Testing.Tests.Tiered;

public sealed class UploadProgressTests
{
    [Fact]
    public void Slow_upload_and_the_one_that_waits_for_it_are_not_stalled()
    {
        var scenario = new TieredScenario(1, "remote.log.manager.copier.thread.pool.size=1");
        scenario.CreateTiered([1], partitions: 2);
        scenario.Append(2);
        scenario.AwaitLocalStart(1);
        scenario.Store.UploadBytesPerSecond = 5;
        scenario.Append(1);
        scenario.Append(2, partition: 1);

        scenario.Advance(40);

        Assert.Equal(2, scenario.Metric(1, "remotecopylagsegments", Topic));
        Assert.InRange(scenario.Metric(1, "upload_stall_seconds", Topic), 0, 2);
    }

    [Fact]
    public void Retry_progresses_only_beyond_the_failed_attempts()
    {
        var steps = 0;
        var progress = new UploadProgress(() => steps++);

        Assert.Equal([3, 0, 0, 2], new[] { Attempt(3), Attempt(3), Attempt(1), Attempt(5) });
        progress.OnFinished();
        Assert.Equal(1, Attempt(1));

        int Attempt(int bytes)
        {
            var before = steps;
            using var log = progress.Observe(new SegmentUpload(() => new MemoryStream(new byte[10]), [])).OpenLog();
            for (var i = 0; i < bytes; i++)
                log.ReadByte();
            return steps - before;
        }
    }
}
