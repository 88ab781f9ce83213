namespace Barnabas.Confluent.Tests.Support;

/// <summary>Simulates the synchronization context of a blocked UI thread. Posted callbacks never run.</summary>
internal sealed class BlockedSynchronizationContext : SynchronizationContext
{
    /// <summary>Runs a call on a thread with this context.</summary>
    public static Task<T> RunAsync<T>(Func<T> call) =>
        Task.Factory.StartNew(
            () =>
            {
                SetSynchronizationContext(new BlockedSynchronizationContext());
                return call();
            },
            TaskCreationOptions.LongRunning
        );

    public override void Post(SendOrPostCallback d, object? state) { }

    public override void Send(SendOrPostCallback d, object? state) => throw new InvalidOperationException("The thread is blocked.");
}
