using Barnabas.Client.Consumer;
using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Client.Tests.Consumer;

public sealed class ReportedErrorTests
{
    [Fact]
    public async Task A_repeated_error_is_queued_once_and_exposes_its_topics()
    {
        await using var mock = await MockBroker.StartAsync();
        var options = new ConsumerOptions { BootstrapServers = [mock.BootstrapServer] };
        await using var cluster = new ClusterClient(options, new ClusterMetadataOptions { AllowAutoTopicCreation = false }, mock.Environment);
        var context = new ConsumerContext(options, cluster, NullLogger.Instance);

        for (var partition = 0; partition < 100; partition++)
            context.Report(ErrorClassification.PartitionFailed(ErrorCode.TopicAuthorizationFailed, new TopicPartition("a", partition)));
        context.Report(ErrorClassification.TopicsNotAuthorized("b", "c"));

        Assert.Equal(["a"], ErrorClassification.UnauthorizedTopicsOf(Assert.Throws<KafkaException>(context.ThrowReported)));
        Assert.Equal(["b", "c"], ErrorClassification.UnauthorizedTopicsOf(Assert.Throws<KafkaException>(context.ThrowReported)));
        Assert.Null(Xunit.Record.Exception(context.ThrowReported));
    }
}
