using Barnabas.Tests.Support;
using Barnabas.Transport.Memory;
using Barnabas.Transport.Server;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Transport.Tests.Tls;

public sealed class HandshakeGateTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_handshake_waits_for_a_permit_and_releases_it_when_it_fails_or_the_peer_stalls(bool isInvalid)
    {
        var token = TestContext.Current.CancellationToken;
        var memory = new MemoryTransport(TimeProvider.System);
        await using var listener = await memory.ListenAsync("localhost", 9093);
        await using var client = await memory.ConnectAsync("localhost", 9093, token);
        using var gate = new CpuGate();
        for (var i = 0; i < CpuGate.Permits; i++)
            await gate.WaitAsync(token);
        var context = TlsPeers.Context([.. TestCertificate.Ca("root").Issue("broker").KeyStore]);
        await using var server = TlsConnection.Server(await listener.AcceptAsync(token), context, gate, NullLogger.Instance);
        byte[] record = isInvalid ? [22, 3, 3, 0, 4, 1, 0, 0, 0] : [22, 3, 3, 1, 0, 1];
        await client.SendAsync([record], token);

        var handshake = server.ReceiveAsync(new byte[1], token).AsTask();
        Assert.False(handshake.IsCompleted);
        gate.Release();
        await gate.WaitAsync(token);

        gate.Release(CpuGate.Permits);
        await client.DisposeAsync();
        await Assert.ThrowsAsync<TransportException>(() => handshake);
        Assert.Equal(CpuGate.Permits, gate.CurrentCount);
    }
}
