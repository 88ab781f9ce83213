using Barnabas.Client.Admin;
using Barnabas.Connect.Mirror.Checkpoints;
using Barnabas.Connect.Mirror.Formats;

namespace Barnabas.Connect.Mirror.Tests;

public sealed class SyncedOffsetTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_reset_on_the_target_is_kept_until_the_source_group_moves(bool isRestarted)
    {
        var state = new SyncedOffset();
        if (isRestarted)
            state.Restore(At(7), new([At(5)], Replaced: 5), new(2));
        else
            state.OnCommitted(At(7));

        Assert.False(state.TryBeginCommit(At(7), isExact: true, new(2)));
        Assert.True(state.TryBeginCommit(At(8), isExact: true, new(2)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_checkpoint_that_is_written_again_replaces_a_client_commit_only_once(bool wasCommitted)
    {
        var state = new SyncedOffset();
        if (wasCommitted)
            state.OnCommitted(At(7));

        for (var restarts = 0; restarts < 3; restarts++)
        {
            var headers = state.HeadersOf(At(7), new(2));
            (state = new SyncedOffset()).Restore(At(7), headers, new(2));
            Assert.Equal(!wasCommitted, state.TryBeginCommit(At(7), isExact: true, new(2)));
        }
    }

    [Fact]
    public void A_reset_on_the_target_is_kept_after_a_checkpoint_without_the_replaced_offset()
    {
        var state = new SyncedOffset();
        state.Restore(At(7), new([]), new(2));

        Assert.False(state.TryBeginCommit(At(7), isExact: true, new(2)));
    }

    [Fact]
    public void The_target_converges_after_any_sequence_of_rewinds_failed_commits_and_restarts_with_compaction()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var (random, state) = (new Random(seed), new SyncedOffset());
            var (latest, headers) = (At(5), new SyncedHeaders([]));
            OffsetAndMetadata? target = null;
            for (var step = 0; step < 40; step++)
            {
                var action = random.Next(5);
                if (action == 0)
                    headers = state.HeadersOf(latest = At(random.Next(6)) with { Metadata = $"{random.Next(2)}" }, target);
                else if (action == 1)
                    (state = new SyncedOffset()).Restore(latest, headers, random.Next(2) == 0 ? target : null);
                else
                    Sync(isApplied: action > 2, isAcknowledged: action > 3);
            }

            Sync(isApplied: true, isAcknowledged: true);
            Assert.True(target == new OffsetAndMetadata(latest.Downstream, Metadata: latest.Metadata), $"seed {seed}: {target} instead of {latest}");

            void Sync(bool isApplied, bool isAcknowledged)
            {
                if (!state.TryBeginCommit(latest, isExact: false, target))
                    return;
                if (isApplied)
                    target = new(latest.Downstream, Metadata: latest.Metadata);
                if (isAcknowledged)
                    state.OnCommitted(latest);
            }
        }
    }

    [Fact]
    public void An_offset_that_the_opposite_flow_committed_does_not_rewind_one_that_this_flow_has_confirmed()
    {
        var state = new SyncedOffset();
        Assert.False(state.TryBeginCommit(At(10), isExact: true, new(10), isEcho: true));

        Assert.False(state.TryBeginCommit(At(0), isExact: true, new(10), isEcho: true));
        Assert.True(state.TryBeginCommit(At(0), isExact: true, new(10)));
    }

    private static Checkpoint At(long offset) => new("g", new("t", 0), offset, offset, "");
}
