using System.ComponentModel;
using System.Reflection;
using System.Text;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Options;
using Barnabas.Client.Producer;
using Barnabas.Client.Security;
using Barnabas.Configuration;
using Microsoft.Extensions.Configuration;

namespace Barnabas.Client.Tests;

/// <summary>Options from .NET configuration, through <c>Read</c> and through the binder.</summary>
public sealed class ConfigurationSectionTests
{
    [Theory]
    [InlineData("KAFKA:CONSUMER:GROUPID")]
    [InlineData("kafka:groupid")]
    [InlineData("KAFKA:GROUP_ID")]
    [InlineData("Kafka:Group.Id")]
    [InlineData("Kafka:Group:Id")]
    public void Keys_are_case_insensitive_and_a_later_provider_wins_even_if_it_spells_the_key_differently(string variable)
    {
        var section = Section(""" "GroupId": "file" """, (variable, "variable"));
        Assert.Equal("variable", ConsumerOptions.Read(section).GroupId);
        Assert.Equal("variable", section.Get<ConsumerOptions>()!.GroupId);
    }

    [Fact]
    public void A_later_configuration_provider_takes_precedence_regardless_of_key_order_or_format()
    {
        var options = ConsumerOptions.Read(Section(""" "client.id": "file" """, ("Kafka:ClientId", "variable"), ("Kafka:BootstrapServers:0", "b:2")));
        Assert.Equal(("variable", "b:2"), (options.ClientId, Assert.Single(options.BootstrapServers)));
    }

    [Fact]
    public void A_Consumer_subsection_setting_overrides_a_common_setting_even_from_a_later_provider() =>
        Assert.Equal("own", ConsumerOptions.Read(Section(""" "Consumer": { "ClientId": "own" } """, ("Kafka:ClientId", "common"))).ClientId);

    [Fact]
    public void Two_spellings_in_one_provider_with_different_values_are_rejected()
    {
        var error = Assert.Throws<ConfigException>(() => ConsumerOptions.Read(Section(""" "ClientId": "a", "client.id": "b" """)));
        Assert.Contains("Kafka:ClientId", error.Message);
        Assert.Contains("Kafka:client.id", error.Message);
    }

    [Theory]
    [InlineData(typeof(ProducerOptions))]
    [InlineData(typeof(ConsumerOptions))]
    [InlineData(typeof(AdminClientOptions))]
    public void Every_option_has_a_key(Type type)
    {
        string[] notSettings = ["Sasl", "SslProperties", "UnusedNames", "UnknownNames"];
        var names = type.GetProperties()
            .Where(property => property.CanWrite && property.GetCustomAttribute<EditorBrowsableAttribute>() is null)
            .Select(property => property.Name)
            .Except(notSettings);
        Assert.All(names, name => Assert.NotNull(SettingNames.All.Find(name)));
    }

    [Fact]
    public void Option_names_and_enum_spellings_take_effect()
    {
        var section = Section(
            """
            "Compression": "Zstd", "CompressionLevel": 7, "CloseTimeout": "00:00:05", "Acks": "Leader", "StopOnDeserializationError": true,
            "AssignmentStrategies": ["CooperativeSticky", "RoundRobin"], "IsolationLevel": "READCOMMITTED", "SecurityProtocol": "saslssl",
            "SaslMechanism": "ScramSha512", "SaslUsername": "me", "SaslPassword": "Secret", "SslProperties": { "ssl.truststore.type": "PEM" }
            """
        );
        foreach (var producer in (ProducerOptions[])[ProducerOptions.Read(section), section.Get<ProducerOptions>()!])
        {
            Assert.Equal((7, TimeSpan.FromSeconds(5), Acks.Leader), (producer.CompressionLevel, producer.CloseTimeout, producer.Acks));
            Assert.Equal(("SCRAM-SHA-512", "PEM"), (producer.Sasl.Mechanism, producer.SslProperties["ssl.truststore.type"]));
            Assert.EndsWith("ScramLoginModule required username=\"me\" password=\"Secret\";", producer.Sasl["sasl.jaas.config"]);
        }

        foreach (var consumer in (ConsumerOptions[])[ConsumerOptions.Read(section), section.Get<ConsumerOptions>()!])
        {
            Assert.Equal((true, IsolationLevel.ReadCommitted), (consumer.StopOnDeserializationError, consumer.IsolationLevel));
            Assert.Equal(["cooperative-sticky", "roundrobin"], consumer.AssignmentStrategies);
        }
    }

    [Fact]
    public void SslCaLocation_is_read_as_a_PEM_trust_store()
    {
        var path = Path.GetTempFileName();
        try
        {
            File.WriteAllText(path, "certificates");
            var properties = ProducerOptions.Read(Section(""" "SecurityProtocol": "Ssl" """, ("Kafka:SslCaLocation", path))).SslProperties;
            Assert.Equal(("PEM", "certificates"), (properties["ssl.truststore.type"], properties["ssl.truststore.certificates"]));
        }
        finally
        {
            File.Delete(path);
        }

        var error = Assert.Throws<ConfigException>(() => ProducerOptions.Read(Section(""" "SecurityProtocol": "Ssl" """, ("Kafka:SslCaLocation", path))));
        Assert.StartsWith("Cannot read ssl.ca.location", error.Message);
    }

    [Theory]
    [InlineData("Topic")]
    [InlineData("Consumer:OrdersTopic")]
    [InlineData("Topics:Orders:Partitions")]
    [InlineData("SchemaRegistry:Url")]
    [InlineData("App:SessionTimeout")]
    public void Application_specific_settings_are_not_reported_as_unknown(string key) =>
        Assert.Empty(ConsumerOptions.Read(Section(""" "GroupId": "g" """, ($"Kafka:{key}", "x"))).UnknownNames);

    [Theory]
    [InlineData("Lingre")]
    [InlineData("BOOTSTRAPSERVER")]
    [InlineData("Consumr:GroupId")]
    [InlineData("AllowAutoCreateTopic")]
    [InlineData("AutoCreateTopics")]
    [InlineData("Sasl:User")]
    [InlineData("SslProperties:ssl.truststor.type")]
    [InlineData("EnableSslCertificateVerification")]
    public void Misspelt_or_unsupported_settings_are_rejected(string key) =>
        Assert.StartsWith(
            $"Kafka:{key} ",
            Assert.Throws<ConfigException>(() => ConsumerOptions.Read(Section(""" "GroupId": "g" """, ($"Kafka:{key}", "x")))).Message
        );

    [Fact]
    public void Prefixed_properties_match_in_any_case()
    {
        var section = Section(""" "STREAMS": { "CONSUMER": { "MAXPOLLRECORDS": 5 }, "Properties": { "topic.compression.type": "producer" } } """);
        var settings = SectionReader.Read(section, "Streams", ConfigDefinitions.Consumer, name => name.Split('.')[0] is "consumer" or "topic");
        Assert.Equal(("5", "producer"), (settings["consumer.max.poll.records"], settings["topic.compression.type"]));
    }

    [Fact]
    public void Bind_accepts_millisecond_values_Kafka_property_names_and_subsections_and_preserves_unbound_options()
    {
        var options = new ConsumerOptions { BootstrapServers = [], ClientId = "code" };
        Section(""" "SessionTimeout": 10000, "auto.offset.reset": "earliest", "Consumer": { "GroupId": "g" } """).Bind(options);
        Assert.Equal((TimeSpan.FromSeconds(10), OffsetReset.Earliest), (options.SessionTimeout, options.AutoOffsetReset));
        Assert.Equal(("g", "code"), (options.GroupId, options.ClientId));
    }

    [Fact]
    public void Binder_infers_the_mechanism_from_settings_outside_the_Sasl_subsection() =>
        Assert.Equal("PLAIN", Section(""" "SaslUsername": "me", "Sasl": { "Password": "p" } """).Get<ConsumerOptions>()!.Sasl.Mechanism);

    [Fact]
    public void Binding_a_login_changes_no_other_options()
    {
        var first = Login("anna").Get<ConsumerOptions>()!;
        var second = first with { };
        Login("bob").Bind(second);
        Assert.Equal(("anna", "PLAIN", "bob"), (first.Sasl.Username, first.Sasl.Mechanism, second.Sasl.Username));
        Assert.Null(
            new ProducerOptions { BootstrapServers = [] }
                .Sasl
                .Username
        );
        Assert.Null(SaslOptions.None.Username);

        static IConfigurationSection Login(string user) => Section($$""" "Sasl": { "Username": "{{user}}", "Password": "p" } """);
    }

    private static IConfigurationSection Section(string members, params (string Key, string Value)[] variables) =>
        new ConfigurationBuilder()
            .AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes($$"""{ "Kafka": { "BootstrapServers": "a:1", {{members}} } }""")))
            .AddInMemoryCollection(variables.Select(variable => KeyValuePair.Create(variable.Key, (string?)variable.Value)))
            .Build()
            .GetSection("Kafka");
}
