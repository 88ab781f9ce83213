using Barnabas.Transport.Sockets;

namespace Barnabas.Transport.Tests.Sockets;

/// <summary>Gathering sends that include file ranges.</summary>
public sealed class FileSendingTests : IDisposable
{
    private const int FileBytes = 20 * 1024 * 1024;

    private readonly string _path = Path.GetTempFileName();
    private readonly byte[] _content = new byte[FileBytes];

    public FileSendingTests()
    {
        new Random(5).NextBytes(_content);
        File.WriteAllBytes(_path, _content);
    }

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Memory_and_file_ranges_arrive_in_order_at_a_slow_reader(bool requestThreads)
    {
        using var first = new FileRange(_path, 1000, 9_000_000);
        using var second = new FileRange(_path, 10_000_000, 10_000_000);
        ReadOnlyMemory<byte>[] gathered =
        [
            new byte[] { 1, 2, 3 },
            first.Memory,
            new byte[] { 4 },
            new byte[] { 5 },
            second.Memory[500_000..9_500_000],
            new byte[] { 6 },
        ];
        byte[] expected = [1, 2, 3, .. _content.AsSpan(1000, 9_000_000), 4, 5, .. _content.AsSpan(10_500_000, 9_000_000), 6];
        Assert.Equal(expected, await SendAndReceiveAsync(gathered, expected.Length, requestThreads));
        Assert.InRange(first.BytesRead, 0, first.Length / 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_truncated_file_fails_the_connection(bool requestThreads)
    {
        using var range = new FileRange(_path, FileBytes - 1000, 2000);
        var (sender, receiver) = await ConnectAsync(requestThreads);
        await using var one = sender;
        await using var other = receiver;
        var error = await Assert.ThrowsAsync<TransportException>(() => sender.SendAsync([range.Memory], CancellationToken.None).AsTask());
        Assert.Contains("The file ended 1000 bytes before", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_peer_disconnect_fails_a_send_in_progress(bool requestThreads)
    {
        using var range = new FileRange(_path, 0, FileBytes);
        var (sender, receiver) = await ConnectAsync(requestThreads);
        await using var one = sender;
        var sending = sender.SendAsync([range.Memory], CancellationToken.None).AsTask();
        await receiver.ReceiveAsync(new byte[100], TestContext.Current.CancellationToken);
        receiver.Abort("the test goes");
        await Assert.ThrowsAsync<TransportException>(() => sending);
    }

    private static async Task<byte[]> SendAndReceiveAsync(ReadOnlyMemory<byte>[] gathered, int expected, bool requestThreads)
    {
        var (sender, receiver) = await ConnectAsync(requestThreads);
        await using var one = sender;
        await using var other = receiver;
        var sending = sender.SendAsync(gathered, CancellationToken.None).AsTask();
        var received = new byte[expected];
        var length = 0;
        while (length < expected)
        {
            length += await receiver.ReceiveAsync(received.AsMemory(length, Math.Min(100_000, expected - length)), TestContext.Current.CancellationToken);
        }

        await sending;
        return received;
    }

    [Fact]
    public async Task Sending_a_file_waits_for_a_disk_read_permit()
    {
        var permit = new TaskCompletionSource();
        using var range = new FileRange(_path, 0, 1000) { Permit = permit.Task };
        var (sender, receiver) = await ConnectAsync(requestThreads: true);
        await using var one = sender;
        await using var other = receiver;

        var sending = sender.SendAsync([range.Memory], CancellationToken.None).AsTask();
        Assert.False(sending.IsCompleted);
        permit.SetException(new IOException("offline"));
        await Assert.ThrowsAsync<TransportException>(() => sending);
    }

    private static async Task<(ITransportConnection Sender, ITransportConnection Receiver)> ConnectAsync(bool requestThreads)
    {
        var transport = new SocketTransport(requestThreads ? new SocketOptions().WithRequestThreads() : null);
        await using var listener = await transport.ListenAsync("127.0.0.1", 0);
        var receiver = await transport.ConnectAsync("127.0.0.1", listener.LocalEndPoint.Port, TestContext.Current.CancellationToken);
        return (await listener.AcceptAsync(TestContext.Current.CancellationToken), receiver);
    }
}
