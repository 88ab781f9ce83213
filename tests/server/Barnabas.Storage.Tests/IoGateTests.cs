using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Storage.Tests;

public sealed class IoGateTests
{
    private readonly LogDirectoryState _directory = new("/data", NullLogger.Instance);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Waiters_enter_in_arrival_order_and_a_cancelled_waiter_is_skipped()
    {
        var gate = new IoGate(1, _directory);
        using var cancellation = new CancellationTokenSource();
        var held = await gate.EnterAsync(Token);
        var (cancelled, second, third) = (gate.EnterAsync(cancellation.Token).AsTask(), gate.EnterAsync(Token).AsTask(), gate.EnterAsync(Token).AsTask());

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        held.Dispose();

        using (await second)
            Assert.False(third.IsCompleted);
        (await third).Dispose();
    }

    [Fact]
    public async Task Cancellations_that_race_with_releases_neither_lose_nor_add_permits()
    {
        const int Permits = 2;
        var outer = new IoGate(Permits, _directory);
        IoGate[] gates = [new(Permits, _directory, outer), new(Permits, _directory, outer)];
        var inside = 0;

        await Task.WhenAll(Enumerable.Range(0, 8).Select(worker => Task.Run(() => EnterRepeatedlyAsync(gates[worker % 2]), Token)));

        foreach (var gate in gates)
        {
            var entering = Enumerable.Range(0, Permits + 1).Select(_ => gate.EnterAsync(Token).AsTask()).ToList();
            Assert.Equal(Permits, entering.Count(task => task.IsCompleted));
            foreach (var task in entering)
                (await task).Dispose();
        }

        async Task EnterRepeatedlyAsync(IoGate gate)
        {
            for (var i = 0; i < 500; i++)
            {
                using var cancellation = new CancellationTokenSource();
                var entering = gate.EnterAsync(cancellation.Token).AsTask();
                if (i % 3 == 0)
                    await cancellation.CancelAsync();
                await ((Task)entering).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                if (entering.IsCanceled)
                    continue;
                using var permit = await entering;
                Assert.InRange(Interlocked.Increment(ref inside), 1, Permits);
                await Task.Yield();
                Interlocked.Decrement(ref inside);
            }
        }
    }
}
