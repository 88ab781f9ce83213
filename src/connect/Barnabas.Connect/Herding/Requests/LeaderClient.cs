using Barnabas.Connect.Distributed;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Herding.Running;
using Barnabas.Connect.Stores;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Herding.Requests;

/// <summary>Sends this worker's internal requests to the leader, and signs and verifies such requests (KIP-507). Thread-safe.</summary>
internal sealed class LeaderClient(
    IConfigStore configs,
    IWorkerGroup group,
    ConfigWriter writer,
    WorkerClient? others,
    HerderOptions options,
    HerderLoop loop,
    RequestScope requests
)
{
    private static readonly TimeSpan FailoverBackoff = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FailoverTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How requests are signed; null if they are not.</summary>
    public SigningOptions? Signing => group.SignsRequests || options.RequiresSignatures ? options.Signing : null;

    /// <exception cref="RestException">The signature is missing or invalid.</exception>
    public void Verify(InternalRequestSignature signature)
    {
        if (Signing is { } signing)
            signature.Verify(configs.State.SessionKey, signing.Accepted);
    }

    /// <summary>Completes when the task configurations are stored and this worker has read them.</summary>
    public Task PublishTasksAsync(
        string name,
        IReadOnlyDictionary<string, string> source,
        IReadOnlyList<IReadOnlyDictionary<string, string>> tasks,
        CancellationToken cancellationToken
    ) =>
        CallAsync(
            local: token => writer.PutTasksAsync(name, source, tasks, token),
            remote: async (url, token) =>
            {
                await others!.PutTasksAsync(url, name, tasks, Key(), token);
                await configs.RefreshAsync(token);
            },
            cancellationToken
        );

    /// <summary>Requests that the leader fence a connector's previous tasks. If this worker is the leader, calls <paramref name="local"/> instead.</summary>
    public async Task FenceAsync(string name, Func<CancellationToken, Task> local, CancellationToken cancellationToken)
    {
        var begin = options.Time.GetTimestamp();
        while (true)
        {
            try
            {
                await CallAsync(local, (url, token) => others!.FenceAsync(url, name, Key(), token), cancellationToken);
                return;
            }
            catch (Exception error) when (error is RetriableException or RequestTargetException && options.Time.GetElapsedTime(begin) < FailoverTimeout)
            {
                await Task.Delay(FailoverBackoff, options.Time, cancellationToken);
            }
        }
    }

    // A hung leader never responds, so the request moves to its successor as soon as there is one.
    private Task CallAsync(Func<CancellationToken, Task> local, Func<string, CancellationToken, Task> remote, CancellationToken cancellationToken) =>
        requests.RunAsync(
            async token =>
            {
                while (!group.IsLeader)
                {
                    var url = group.LeaderUrl;
                    using var attempt = CancellationTokenSource.CreateLinkedTokenSource(token);
                    var replaced = loop.WaitUntilAsync((_, _) => group.IsLeader || group.LeaderUrl != url, attempt.Token);
                    var call = string.IsNullOrEmpty(url) ? null : remote(url, attempt.Token);
                    var first = await Task.WhenAny(call ?? replaced, replaced);
                    await attempt.CancelLaterAsync();
                    await (call ?? replaced).Ended();
                    await first;
                    if (first == call)
                        return;
                }

                await local(token);
            },
            cancellationToken
        );

    private RequestKey? Key() => Signing is { } signing && configs.State.SessionKey is { } key ? new RequestKey(key, signing.SignatureAlgorithm) : null;
}
