using Barnabas.Protocol;
using Barnabas.Tests.Support;
using Barnabas.Tiering.Ownership;

namespace Barnabas.Tiering.Tests.Ownership;

/// <summary>Runs processes against one marker, in steps of 100 ms. A write takes up to 300 ms, and can outlive its process.</summary>
public sealed class LocationClaimTests
{
    private const int StepMs = 100;
    private const int SettleSteps = 800;

    [Fact]
    public void The_first_process_owns_a_new_location_at_once_and_then_only_reads()
    {
        var world = new World(1);
        var first = world.Start(new(), intervalMs: 10_000);

        world.Run(10);
        Assert.Equal(ClaimState.Owner, first.Claim.State);
        world.Run(SettleSteps);

        Assert.Equal(1, world.Writes);
    }

    [Fact]
    public void A_restored_backup_takes_over_after_a_lease_and_reports_its_predecessor()
    {
        var (world, directory) = (new World(1), new DataDirectory());
        var first = world.Start(directory);
        world.Run(10);
        var backup = directory with { };
        world.Stop(first);
        var second = world.Start(directory);
        world.Run(SettleSteps);
        world.Stop(second);

        var restored = world.Start(backup);
        world.Run(30);
        Assert.Equal(ClaimState.Waiting, restored.Claim.State);
        world.Run(40);

        Assert.Equal(ClaimState.Owner, restored.Claim.State);
        Assert.Null(second.Claim.UnknownPredecessor);
        Assert.Equal(second.Incarnation, restored.Claim.UnknownPredecessor?.Incarnation);
    }

    [Fact]
    public void A_displaced_copy_takes_over_only_when_the_marker_is_deleted()
    {
        var (world, directory) = (new World(1), new DataDirectory());
        var original = world.Start(directory);
        world.Run(10);
        var copied = directory with { };
        var copy = world.Start(copied);
        world.Run(100);
        world.Stop(original);
        world.Stop(copy);

        copy = world.Start(copied);
        world.Run(SettleSteps);
        Assert.Equal(ClaimState.Displaced, copy.Claim.State);
        world.Marker = null;
        world.Run(100);

        Assert.Equal(ClaimState.Owner, copy.Claim.State);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_store_that_rejects_writes_allows_deletions_only_to_the_directory_that_wrote_the_marker(bool isSameDirectory)
    {
        var (world, directory) = (new World(1), new DataDirectory());
        var first = world.Start(directory);
        world.Run(10);
        world.Stop(first);
        world.IsFull = true;

        var next = world.Start(isSameDirectory ? directory : new());
        world.Run(300);
        Assert.Equal(ClaimState.Waiting, next.Claim.State);
        world.Run(300);

        Assert.Equal(isSameDirectory ? ClaimState.Owner : ClaimState.Waiting, next.Claim.State);
    }

    [Fact]
    public void An_incomplete_marker_is_invalid_and_control_characters_are_replaced()
    {
        var text = new OwnerMarker(new(1, 2), 3, TimeSpan.FromHours(1), IsDisplaced: true, [new(4, 5)], "host\n\u001b").ToText();

        Assert.All(Enumerable.Range(0, text.Length), length => Assert.Null(OwnerMarker.Parse(text[..length])));
        var parsed = OwnerMarker.Parse(text + "later=key\n")!;
        Assert.Equal((OwnerMarker.MaxInterval, true, new Uuid(4, 5), "host??"), (parsed.Interval, parsed.IsDisplaced, parsed.Seen.Single(), parsed.Origin));
    }

    [Fact]
    public void Restarts_never_look_like_a_copy()
    {
        foreach (var seed in TestSeeds.Range(100))
        {
            var (world, directory) = (new World(seed), new DataDirectory());
            var process = world.Start(directory, world.PickInterval());
            for (var round = 0; round < 10; round++)
            {
                world.RunWithOutages(world.Random.Next(2) == 0 ? 5 : 200, () => Assert.True(process.Claim.Rival is null, $"seed {seed}"));
                world.Stop(process);
                process = world.Start(directory, world.PickInterval());
            }
            world.Run(SettleSteps);
            Assert.True(process.Claim.State == ClaimState.Owner, $"seed {seed}");
        }
    }

    [Fact]
    public void Copies_never_delete_while_the_original_runs_and_the_original_resumes_after_them()
    {
        foreach (var seed in TestSeeds.Range(200))
        {
            var (world, directory) = (new World(seed), new DataDirectory());
            var original = world.Start(directory, world.PickInterval());
            world.Run(SettleSteps);
            List<Process> copies = [];
            for (var count = world.Random.Next(1, 4); count > 0; count--)
            {
                copies.Add(world.Start(world.Random.Next(3) == 0 ? new() : directory with { }, world.PickInterval()));
                world.RunWithOutages(world.Random.Next(300), AssertNoCopyDeletes);
            }

            world.Run(2 * SettleSteps, AssertNoCopyDeletes);
            Assert.True(original.Claim.State == ClaimState.Contested, $"seed {seed}: the original is {original.Claim.State}");
            Assert.True(copies.TrueForAll(copy => copy.Claim.State is ClaimState.Displaced or ClaimState.Contested), $"seed {seed}");
            copies.ForEach(world.Stop);
            world.Run(SettleSteps);
            Assert.True(original.Claim.State == ClaimState.Owner, $"seed {seed}: the original stays {original.Claim.State}");

            void AssertNoCopyDeletes() => Assert.True(copies.TrueForAll(copy => copy.Claim.State != ClaimState.Owner), $"seed {seed}");
        }
    }

    private sealed record DataDirectory
    {
        public OwnerMarker? Saved { get; set; }
    }

    private sealed record Process(Uuid Incarnation, LocationClaim Claim, DataDirectory Directory, int IntervalMs)
    {
        public long ReadMs { get; set; }

        public long DueMs { get; set; }

        public bool HasWritten { get; set; }
    }

    private sealed class World(int seed)
    {
        private readonly List<Process> _processes = [];
        private readonly List<(long DueMs, string Text)> _writes = [];
        private long _nowMs;
        private bool _isDown;

        public Random Random { get; } = new(seed);

        public string? Marker { get; set; }

        public bool IsFull { get; set; }

        public int Writes { get; private set; }

        public int PickInterval() => Random.GetItems([1000, 3000, 10_000], 1)[0];

        public Process Start(DataDirectory directory, int intervalMs = 1000)
        {
            var id = Uuid.Random(Random);
            _processes.Add(new(id, new(id, "host", TimeSpan.FromMilliseconds(intervalMs), directory.Saved), directory, intervalMs));
            return _processes[^1];
        }

        public void Stop(Process process) => _processes.Remove(process);

        public void RunWithOutages(int steps, Action check)
        {
            Run(steps, () =>
            {
                _isDown ^= Random.Next(100) == 0;
                check();
            });
            _isDown = false;
        }

        public void Run(int steps, Action? check = null)
        {
            for (; steps > 0; steps--)
            {
                _nowMs += StepMs;
                foreach (var write in _writes.Where(write => write.DueMs <= _nowMs))
                    Marker = write.Text;
                _writes.RemoveAll(write => write.DueMs <= _nowMs);
                foreach (var process in _processes.Where(process => process.DueMs <= _nowMs))
                    Check(process);
                check?.Invoke();
            }
        }

        private void Check(Process process)
        {
            process.DueMs = _nowMs + (_isDown ? process.IntervalMs / 3 : process.IntervalMs);
            if (_isDown)
            {
                process.Claim.OnReadFailed();
                return;
            }
            var found = Marker is null ? null : OwnerMarker.Parse(Marker);
            var answer = process.Claim.OnRead(Marker is not null, found, TimeSpan.FromMilliseconds(_nowMs - process.ReadMs));
            process.ReadMs = _nowMs;
            process.Directory.Saved =
                answer is null ? found
                : answer.IsDisplaced ? answer
                : process.Directory.Saved;
            var isReadBack = process.HasWritten;
            process.HasWritten = answer is not null && !IsFull && !isReadBack;
            if (answer is null || IsFull)
                return;
            Writes++;
            _writes.Add((_nowMs + Random.Next(3 * StepMs), answer.ToText()));
            if (!isReadBack)
                process.DueMs = _writes[^1].DueMs + 1;
        }
    }
}
