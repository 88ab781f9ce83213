using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Cli.Verbs.Diagnostics.Trogdor;
using Barnabas.Trogdor;
using Barnabas.Trogdor.Specs;
using Barnabas.Trogdor.Workloads;

namespace Barnabas.Cli.Tests.Trogdor;

public sealed class SpecTests
{
    private const string Topic = "'bootstrapServers':'b:1','activeTopics':{'t':{}}";

    [Theory]
    [InlineData("fault.NetworkPartitionFaultSpec", "'partitions':[]", "does not support org.apache.kafka.trogdor.fault.NetworkPartitionFaultSpec")]
    [InlineData("fault.ProcessStopFaultSpec", "'nodeNames':'a'", "javaProcessName is required")]
    [InlineData("workload.ProduceBenchSpec", Topic + ",'maxMesages':1", "Did you mean \"maxMessages\"")]
    [InlineData("workload.ProduceBenchSpec", Topic + ",'maxMessages':'many'", "maxMessages must be a 64-bit integer")]
    [InlineData("workload.ProduceBenchSpec", Topic + ",'inactiveTopics':{'u':{'partitions':3}}", "Unrecognized field \"partitions\" in u of inactiveTopics")]
    [InlineData("workload.ProduceBenchSpec", Topic + ",'inactiveTopics':{'u[0-2147483647]':{}}", "limit of 10000")]
    [InlineData("workload.ProduceBenchSpec", Topic + ",'inactiveTopics':{'u[1-9]':{'numPartitions':2000000000}}", "limit of 100000 partitions")]
    [InlineData("workload.ProduceBenchSpec", Topic + ",'valueGenerator':{'type':'constant','size':2000000000}", "size must be at most")]
    [InlineData("workload.ProduceBenchSpec", Topic + ",'keyGenerator':{'type':'zipf'}", "type must be constant")]
    [InlineData("workload.ProduceBenchSpec", Topic + ",'producerConf':{'config.providers':'file'}", "config.providers is not allowed")]
    [InlineData("workload.ConsumeBenchSpec", "'bootstrapServers':'b:1','activeTopics':'t[1-999]:[1-999]'", "limit of 10000")]
    [InlineData("workload.ConsumeBenchSpec", "'bootstrapServers':'b:1','activeTopics':'t[3-1]'", "not a valid range")]
    [InlineData("workload.ConsumeBenchSpec", "'threadsPerWorker':100000", "threadsPerWorker must be at most 256")]
    [InlineData("workload.SustainedConnectionSpec", "'producerConnectionCount':4000,'consumerConnectionCount':4000", "must sum to")]
    public void Invalid_specs_are_rejected_by_name(string type, string fields, string message)
    {
        var spec = new TaskSpec(Parse($"{{'class':'org.apache.kafka.trogdor.{type}',{fields}}}"));

        Assert.Contains(message, Assert.ThrowsAny<TrogdorException>(() => WorkloadCatalog.Create(spec)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_range_in_a_name_is_expanded() =>
        Assert.Equal(["a1:0", "a1:1", "a2:0", "a2:1", "b"], RangeExpander.Expand(new FieldReader([], "spec"), ["a[1-2]:[0-1]", "b", "b"], 10));

    // The random bytes are those of java.util.Random with the seed 42.
    [Theory]
    [InlineData("'type':'constant','size':5,'value':'AQI='", "0102010201")]
    [InlineData("'type':'sequential','size':10,'offset':256", "02010000000000000000")]
    [InlineData("'type':'sequential','size':'2','startOffset':1", "0300")]
    [InlineData("'type':'uniformRandom','size':6,'seed':40", "359D41BAF78A")]
    [InlineData("'type':'uniformRandom','size':3,'seed':42,'padding':3", "359D41")]
    [InlineData("'type':'randomComponent','components':[{'percent':100,'component':{'type':'null'}}]", null)]
    public void Payloads_match_Kafkas(string fields, string? expected)
    {
        var payload = PayloadGenerators.Read(new FieldReader(Parse($"{{'g':{{{fields}}}}}"), "spec"), "g")!(2, TimeProvider.System);

        Assert.Equal(expected, payload is null ? null : Convert.ToHexString(payload));
    }

    [Theory]
    [InlineData("java -Xmx1G -cp /opt/kafka/libs/* -Dkafka.logs.dir=x kafka.Kafka s.properties", "kafka.Kafka s.properties", true)]
    [InlineData("/usr/bin/java -cp /opt/kafka/libs/* -Dkafka.logs.dir=x com.example.Shop", "kafka", false)]
    [InlineData("java --add-opens a/b=c -jar shop.jar", "shop.jar", true)]
    [InlineData("/opt/libexec/barnabas kafka-server-start s1.properties", "kafka.Kafka s1.properties", true)]
    [InlineData("dotnet /opt/libexec/barnabas.dll connect-distributed w.properties", "ConnectDistributed", true)]
    [InlineData("barnabas start --port 9192", "--port 9192", true)]
    [InlineData("barnabas trogdor coordinator -c c -n n", "barnabas", false)]
    [InlineData("java -cp x org.apache.kafka.trogdor.agent.Agent -c c", "kafka", false)]
    [InlineData("vim kafka.Kafka", "kafka.Kafka", false)]
    public void Process_names_match_the_main_class_and_its_arguments(string commandLine, string name, bool matches) =>
        Assert.Equal(matches, ProcessFinder.Describe(commandLine.Split(' '))?.Contains(name, StringComparison.Ordinal) == true);

    [Fact]
    public void Latencies_above_ten_seconds_are_not_capped()
    {
        var latencies = new LatencyDistribution();
        foreach (var ms in Enumerable.Range(1, 98).Concat([123_456, 123_456]))
            latencies.Add(ms);

        Assert.Equal("""{"averageLatencyMs":2517.63,"p50LatencyMs":50,"p95LatencyMs":95,"p99LatencyMs":123400}""", latencies.AddTo([]).ToJsonString());
    }

    private static JsonObject Parse(string json) => TrogdorJson.Parse(Encoding.UTF8.GetBytes(json.Replace('\'', '"')), "The spec");
}
