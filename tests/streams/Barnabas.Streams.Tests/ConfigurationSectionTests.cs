using Microsoft.Extensions.Configuration;

namespace Barnabas.Streams.Tests;

public sealed class ConfigurationSectionTests
{
    [Fact]
    public void Read_accepts_option_names_in_upper_case()
    {
        var options = StreamsOptions.Read(
            new ConfigurationBuilder()
                .AddInMemoryCollection(
                    new Dictionary<string, string?>
                    {
                        ["BOOTSTRAPSERVERS"] = "a:1",
                        ["STREAMS:APPLICATIONID"] = "billing",
                        ["STREAMS:CLOSETIMEOUT"] = "00:00:05",
                        ["STREAMS:PROCESSINGGUARANTEE"] = "EXACTLYONCEV2",
                        ["STREAMS:CONSUMER:MAXPOLLRECORDS"] = "7",
                    }
                )
                .Build()
        );
        Assert.Equal(("billing", TimeSpan.FromSeconds(5)), (options.ApplicationId, options.CloseTimeout));
        Assert.Equal(ProcessingGuarantee.ExactlyOnceV2, options.ProcessingGuarantee);
        Assert.Equal(KeyValuePair.Create("consumer.max.poll.records", "7"), Assert.Single(options.Properties));
    }
}
