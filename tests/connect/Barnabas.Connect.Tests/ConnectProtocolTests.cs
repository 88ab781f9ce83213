using Barnabas.Connect.Distributed;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Tests;

/// <summary>Tests that the worker protocol has the wire format of Apache Kafka's IncrementalCooperativeConnectProtocol.</summary>
public sealed class ConnectProtocolTests
{
    // An assignment of one connector and two tasks that also revokes a third task.
    private const string KafkaAssignment =
        "000200000006"
        + "6c6561646572"
        + "000b"
        + "687474703a2f2f613a312f"
        + "000000000000000a"
        + "00000001"
        + "0001"
        + "63"
        + "00000003"
        + "ffffffff"
        + "00000000"
        + "00000001"
        + "00000001"
        + "0001"
        + "64"
        + "00000001"
        + "00000002"
        + "000003e8";

    private static readonly ConnectAssignment Assignment = new()
    {
        Leader = "leader",
        LeaderUrl = "http://a:1/",
        ConfigOffset = 10,
        Assigned = new ConnectorsAndTasks(["c"], [new ConnectorTaskId("c", 0), new ConnectorTaskId("c", 1)]),
        Revoked = new ConnectorsAndTasks([], [new ConnectorTaskId("d", 2)]),
        DelayMs = 1000,
    };

    [Fact]
    public void Assignment_matches_the_Kafka_Connect_wire_format()
    {
        var bytes = ConnectProtocol.WriteAssignment(Assignment, ConnectProtocol.Sessioned);
        Assert.Equal(KafkaAssignment, Convert.ToHexStringLower(bytes));
        var read = ConnectProtocol.ReadAssignment(bytes);
        Assert.Equal(Assignment.Assigned.ToString(), read.Assigned.ToString());
        Assert.Equal(Assignment.Revoked.ToString(), read.Revoked.ToString());
        Assert.Equal(
            (Assignment.Leader, Assignment.LeaderUrl, Assignment.ConfigOffset, Assignment.DelayMs),
            (read.Leader, read.LeaderUrl, read.ConfigOffset, read.DelayMs)
        );
    }

    [Theory]
    [InlineData(ConnectProtocol.Eager, "0000" + "000b687474703a2f2f613a312f" + "ffffffffffffffff")]
    [InlineData(ConnectProtocol.Compatible, "0001" + "000b687474703a2f2f613a312f" + "ffffffffffffffff" + "ffffffff")]
    [InlineData(ConnectProtocol.Sessioned, "0002" + "000b687474703a2f2f613a312f" + "ffffffffffffffff" + "ffffffff")]
    public void Metadata_without_an_assignment_contains_the_URL_and_config_offset(short version, string expected)
    {
        var bytes = ConnectProtocol.WriteState(new WorkerState("http://a:1/", -1, null), version);
        Assert.Equal(expected, Convert.ToHexStringLower(bytes));
        Assert.True(ConnectProtocol.ReadState(bytes).AssignedWork.IsEmpty);
    }

    [Fact]
    public void Metadata_includes_the_assignment_only_in_cooperative_protocol_versions()
    {
        var state = new WorkerState("http://a:1/", 10, Assignment);
        Assert.Equal(["sessioned", "compatible", "default"], ConnectProtocol.SupportedProtocols(state, ConnectProtocol.Sessioned).Select(offer => offer.Key));
        Assert.Equal(
            Assignment.Assigned.ToString(),
            ConnectProtocol.ReadState(ConnectProtocol.WriteState(state, ConnectProtocol.Compatible)).AssignedWork.ToString()
        );
        Assert.True(ConnectProtocol.ReadState(ConnectProtocol.WriteState(state, ConnectProtocol.Eager)).AssignedWork.IsEmpty);
    }

    [Fact]
    public void ReadState_rejects_malformed_metadata()
    {
        Assert.Throws<Errors.ConnectException>(() => ConnectProtocol.ReadState(new byte[] { 0, 1, 0, 9 }));
        Assert.Throws<Errors.ConnectException>(() => ConnectProtocol.ReadState(new byte[] { 0xFF, 0xFF }));
    }
}
