using System.Net.Sockets;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Tests.Support.Requests;

/// <summary>
/// Sends the <see cref="InflatedRequest"/>s of every API that a listener advertises, at its oldest and newest version. Each request starts at the maximum size
/// and shrinks while the node rejects it, so that the node also handles one that is close to its limit.
/// </summary>
/// <param name="brokerPort">The port on which another client must still be served.</param>
/// <param name="maxRequestBytes">The size of the first attempt.</param>
/// <param name="longStringLength">The length of a long string.</param>
public sealed class RequestFlood(int brokerPort, int maxRequestBytes, int longStringLength)
{
    private const int MaxRejectionBytes = 400;

    /// <summary>The number of connections that send the accepted request again at the same time.</summary>
    public int Repetitions { get; init; }

    /// <summary>Runs each exchange, which it can measure. Receives a description of the request.</summary>
    public required Func<string, Func<Task>, Task> Observe { get; init; }

    /// <summary>Selects the APIs.</summary>
    public Func<ApiKey, bool> Includes { get; init; } = _ => true;

    /// <summary>Whether the oldest version is sent too.</summary>
    public bool SendsOldestVersion { get; init; } = true;

    /// <returns>The APIs that have arrays.</returns>
    public async Task<HashSet<ApiKey>> RunAsync(int port)
    {
        using WireClient bystander = new(brokerPort),
            versions = new(port);
        var (samples, covered) = (new SampleResources(), new HashSet<ApiKey>());
        foreach (var served in (await versions.CallAsync(new ApiVersionsRequest(), 0)).ApiKeys.Where(served => Includes((ApiKey)served.ApiKey)))
        {
            var api = ApiCatalog.Get((ApiKey)served.ApiKey);
            foreach (var version in new[] { SendsOldestVersion ? served.MinVersion : served.MaxVersion, served.MaxVersion }.Distinct())
            {
                await samples.CreateAsync(bystander);
                foreach (var request in InflatedRequest.Of(api, version, samples, new string('x', longStringLength)))
                {
                    covered.Add(api.Key);
                    await SendUntilAcceptedAsync(port, request);
                    if (api.Key is ApiKey.DeleteTopics or ApiKey.DeleteAcls)
                        await samples.CreateAsync(bystander);
                    Assert.True(await samples.ProbeAsync(bystander) is var error && error == ErrorCode.None, $"Another client got {error} after {request}.");
                }
            }
        }
        return covered;
    }

    private async Task SendUntilAcceptedAsync(int port, InflatedRequest request)
    {
        var count = Math.Max(1, (maxRequestBytes - request.Encode(1).Length) / (request.ElementBytes + 1));
        // Skips the large counts, which would only repeat the first rejection.
        for (; count > 0; count = Math.Min(count * 2 / 3, maxRequestBytes / 8))
        {
            var (frame, isAccepted) = (request.Encode(count), false);
            await Observe($"{request} x{count}", async () => isAccepted = await ExchangeAsync(port, frame));
            if (!isAccepted)
                continue;
            if (Repetitions > 0)
                await Observe($"{request} x{count} on {Repetitions} connections", () =>
                    Task.WhenAll(Enumerable.Range(0, Repetitions).Select(_ => ExchangeAsync(port, frame)))
                );
            return;
        }
    }

    /// <returns>False if the node closed the connection, or responded with only INVALID_REQUEST for a large request.</returns>
    private async Task<bool> ExchangeAsync(int port, byte[] frame)
    {
        using var client = new WireClient(port);
        try
        {
            await client.SendAsync(frame);
        }
        catch (SocketException)
        {
            return false;
        }
        return await client.ReceiveFrameAsync() is { } response
            && (
                response.Length > MaxRejectionBytes
                || frame.Length < maxRequestBytes / 64
                || response.AsSpan().IndexOf([(byte)0, (byte)ErrorCode.InvalidRequest]) < 0
            );
    }
}
