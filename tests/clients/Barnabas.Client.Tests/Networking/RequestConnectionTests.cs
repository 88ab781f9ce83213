using System.Runtime.CompilerServices;
using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Transport.Memory;
using Barnabas.Transport.Requests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Client.Tests.Networking;

public sealed class RequestConnectionTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(int.MaxValue - 50)]
    public async Task Pipelined_requests_each_receive_the_matching_response(int firstCorrelationId)
    {
        await using var mock = await MockBroker.StartAsync();
        mock.On<FindCoordinatorRequest>(
            (request, _) => new FindCoordinatorResponse { Coordinators = [new FindCoordinatorResponse.Coordinator { Key = request.CoordinatorKeys[0] }] }
        );
        await using var connection = await ConnectAsync(mock, TimeProvider.System);
        NextCorrelationId(connection) = firstCorrelationId;
        var answers = await Task.WhenAll(
            Enumerable
                .Range(0, 100)
                .Select(number => connection.SendAsync(new FindCoordinatorRequest { CoordinatorKeys = [$"group-{number}"] }, 4, TestTimeout.Token))
        );
        Assert.Equal(Enumerable.Range(0, 100).Select(number => $"group-{number}"), answers.Select(answer => answer.Coordinators[0].Key));

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_nextCorrelationId")]
        static extern ref int NextCorrelationId(RequestConnection connection);
    }

    [Fact]
    public async Task Responses_that_arrive_byte_by_byte_are_read_whole()
    {
        await using var mock = await MockBroker.StartAsync();
        mock.Transport.Faults.MaxBytesPerReceive = 1;
        await using var connection = await ConnectAsync(mock, TimeProvider.System);
        var response = await connection.SendAsync(new ApiVersionsRequest(), 3, TestTimeout.Token);
        Assert.Equal(ApiCatalog.All.Count, response.ApiKeys.Count);
    }

    [Fact]
    public async Task Request_timeout_closes_the_connection_and_fails_all_pending_requests()
    {
        var clock = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        await using var mock = await MockBroker.StartAsync();
        mock.On<HeartbeatRequest>((_, _) => null);
        await using var connection = await ConnectAsync(mock, clock);
        var first = connection.SendAsync(new HeartbeatRequest(), 0, TimeSpan.FromSeconds(5), CancellationToken.None);
        var second = connection.SendAsync(new HeartbeatRequest(), 0, TimeSpan.FromMinutes(5), CancellationToken.None);
        clock.Advance(TimeSpan.FromSeconds(4));
        Assert.False(first.IsCompleted);
        clock.Advance(TimeSpan.FromSeconds(2));
        var error = await Assert.ThrowsAsync<DisconnectedException>(() => first);
        Assert.True(error.IsRetriable);
        await Assert.ThrowsAsync<DisconnectedException>(() => second);
        Assert.False(connection.IsOpen);
    }

    [Fact]
    public async Task Truncated_response_times_out()
    {
        await using var mock = await MockBroker.StartAsync();
        await using var listener = await mock.Transport.ListenAsync("localhost", mock.Port + 1);
        var transport = await mock.Transport.ConnectAsync("localhost", mock.Port + 1, TestTimeout.Token);
        await using var node = await listener.AcceptAsync(TestTimeout.Token);
        var options = new RequestConnectionOptions { ClientId = "test", RequestTimeout = TimeSpan.FromSeconds(2) };
        await using var connection = new RequestConnection(transport, "mock", options, TimeProvider.System, NullLogger.Instance);
        var answer = connection.SendAsync(new HeartbeatRequest(), 0, TestTimeout.Token);
        // Send only a length of 100 and the correlation id.
        await node.SendAsync([new byte[] { 0, 0, 0, 100, 0, 0, 0, 1 }], TestTimeout.Token);
        Assert.Contains("in time", (await Assert.ThrowsAsync<DisconnectedException>(() => answer)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cancelling_a_request_keeps_the_connection_usable()
    {
        await using var mock = await MockBroker.StartAsync();
        using var gate = new SemaphoreSlim(0);
        mock.On<HeartbeatRequest>(
            (_, _) =>
            {
                gate.Wait(TimeSpan.FromSeconds(10));
                return new HeartbeatResponse();
            }
        );
        await using var connection = await ConnectAsync(mock, TimeProvider.System);
        using var giveUp = new CancellationTokenSource();
        var given = connection.SendAsync(new HeartbeatRequest(), 0, giveUp.Token);
        var kept = connection.SendAsync(new ApiVersionsRequest(), 3, TestTimeout.Token);
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => given);
        gate.Release();
        Assert.NotEmpty((await kept).ApiKeys);
    }

    [Fact]
    public async Task Disconnect_fails_in_flight_requests()
    {
        await using var mock = await MockBroker.StartAsync();
        mock.On<HeartbeatRequest>((_, _) => null);
        await using var connection = await ConnectAsync(mock, TimeProvider.System);
        var pending = connection.SendAsync(new HeartbeatRequest(), 0, TestTimeout.Token);
        mock.Transport.Faults.CutAll();
        await Assert.ThrowsAsync<DisconnectedException>(() => pending);
        await Assert.ThrowsAsync<DisconnectedException>(() => connection.SendAsync(new HeartbeatRequest(), 0, TestTimeout.Token));
    }

    [Fact]
    public async Task A_response_larger_than_allowed_ends_the_connection_before_it_is_read()
    {
        await using var mock = await MockBroker.StartAsync();
        var transport = await mock.Transport.ConnectAsync("localhost", mock.Port, TestTimeout.Token);
        var options = new RequestConnectionOptions
        {
            ClientId = "test",
            RequestTimeout = TimeSpan.FromSeconds(10),
            MaxResponseBytes = 64,
        };
        await using var connection = new RequestConnection(transport, "mock", options, TimeProvider.System, NullLogger.Instance);
        var error = await Assert.ThrowsAsync<DisconnectedException>(() => connection.SendAsync(new ApiVersionsRequest(), 3, TestTimeout.Token));
        Assert.Contains("but the maximum is 64", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ApiVersions_is_retried_with_version_0_if_the_broker_supports_no_other()
    {
        await using var mock = await MockBroker.StartAsync();
        mock.On<ApiVersionsRequest>(
            (_, version) =>
                version == 0
                    ? MockBroker.AllVersions()
                    : new ApiVersionsResponse
                    {
                        ErrorCode = ErrorCode.UnsupportedVersion,
                        ApiKeys =
                        [
                            new ApiVersionsResponse.ApiVersion
                            {
                                ApiKey = (short)ApiKey.ApiVersions,
                                MinVersion = 0,
                                MaxVersion = 0,
                            },
                        ],
                    }
        );
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [mock.BootstrapServer] }, mock.Environment);
        Assert.Empty(await admin.ListTopicsAsync(cancellationToken: TestTimeout.Token));
    }

    private static async Task<RequestConnection> ConnectAsync(MockBroker mock, TimeProvider time)
    {
        var transport = await mock.Transport.ConnectAsync("localhost", mock.Port, TestTimeout.Token);
        return new RequestConnection(
            transport,
            "mock",
            new RequestConnectionOptions { ClientId = "test", RequestTimeout = TimeSpan.FromSeconds(10) },
            time,
            NullLogger.Instance
        );
    }
}
