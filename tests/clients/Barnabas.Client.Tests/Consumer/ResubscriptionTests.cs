using System.Text.RegularExpressions;
using Barnabas.Client.Consumer;
using Barnabas.Client.Tests.Support;

namespace Barnabas.Client.Tests.Consumer;

public sealed class ResubscriptionTests
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(GroupProtocol.Consumer, "name")]
    [InlineData(GroupProtocol.Consumer, "regex")]
    [InlineData(GroupProtocol.Consumer, "server pattern")]
    [InlineData(GroupProtocol.Classic, "name")]
    public Task Poll_returns_no_records_of_the_previous_subscription_and_skips_none(GroupProtocol protocol, string kind) =>
        GatewayScenario.RunAsync(new(), async scenario =>
        {
            await FillAsync(scenario, "orders", "refunds");
            await using var consumer = scenario.NewConsumer(scenario.ConsumerOptions with { GroupProtocol = protocol, MaxPollRecords = 1 });
            consumer.Subscribe("orders");
            Assert.Equal("orders 0", Assert.Single(await consumer.PollAsync(PollTimeout)).Value);

            if (kind == "name")
                consumer.Subscribe("refunds");
            else if (kind == "regex")
                consumer.Subscribe(new Regex("^ref"));
            else
                consumer.Subscribe(new SubscriptionPattern("ref.*"));
            Assert.Empty(consumer.Paused);
            Assert.Equal("refunds 0", Assert.Single(await consumer.PollAsync(PollTimeout)).Value);

            consumer.Subscribe("orders");
            Assert.Equal("orders 1", Assert.Single(await consumer.PollAsync(PollTimeout)).Value);

            // The subscription is restored before the group has revoked anything.
            consumer.Subscribe("refunds");
            consumer.Subscribe("orders");
            Assert.Equal("orders 2", Assert.Single(await consumer.PollAsync(PollTimeout)).Value);
        });

    [Theory]
    [InlineData(@"orders\.v\d+", true)]
    [InlineData("[[:alpha:]]+", false)]
    [InlineData(@"\Qorders\E", false)]
    [InlineData("(", false)]
    public void Server_pattern_is_evaluated_locally_only_if_its_syntax_is_portable(string pattern, bool isPortable) =>
        Assert.Equal(isPortable, new SubscriptionPattern(pattern).ToRegex() is not null);

    private static async Task FillAsync(GatewayScenario scenario, params string[] topics)
    {
        await using var producer = scenario.NewProducer();
        foreach (var topic in topics)
        {
            for (var i = 0; i < 5; i++)
                await producer.EnqueueAsync(new(topic, null, $"{topic} {i}"));
        }
    }
}
