using Barnabas.Client.Admin;
using Barnabas.Client.Tests.Support;

namespace Barnabas.Client.Tests.Producer;

public sealed class SplitOrderTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Oversized_batches_are_split_without_reordering_records(bool isIdempotent) => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await using var admin = scenario.NewAdmin();
            await admin.CreateTopicsAsync([
                new NewTopic
                {
                    Name = "small",
                    Configs = new Dictionary<string, string?> { ["max.message.bytes"] = "6000" },
                },
            ]);
            await scenario.WaitAsync(1);
            await using var producer = scenario.NewProducer(scenario.ProducerOptions with { EnableIdempotence = isIdempotent });
            List<string> values = [.. Enumerable.Range(0, 50).Select(number => $"{number}".PadRight(1000))];
            foreach (var value in values)
                await producer.EnqueueAsync(new("small", "key", value));
            await producer.FlushAsync();
            Assert.Equal(values, await scenario.ReadAsync("small", values.Count));
        });
}
