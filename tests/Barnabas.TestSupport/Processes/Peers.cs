namespace Barnabas.Tests.Support.Processes;

/// <summary>Locates the reference implementations in BARNABAS_PEERS. Tests that need a missing one are skipped.</summary>
public static class Peers
{
    public static string Folder()
    {
        var folder = Environment.GetEnvironmentVariable("BARNABAS_PEERS");
        Assert.SkipWhen(string.IsNullOrEmpty(folder), "BARNABAS_PEERS is not set: no reference implementations to test against");
        return folder!;
    }

    /// <summary>Whether Apache Kafka is installed, for tests in which it is optional.</summary>
    public static bool HaveKafka => File.Exists(Path.Combine(Environment.GetEnvironmentVariable("BARNABAS_PEERS") ?? "", "kafka", "bin", "kafka-topics.sh"));

    /// <summary>The folder with the sensors' CSV files.</summary>
    public static string Sensors()
    {
        var folder = Environment.GetEnvironmentVariable("BARNABAS_SENSORS");
        Assert.SkipWhen(string.IsNullOrEmpty(folder), "BARNABAS_SENSORS is not set: no sensor data to test with");
        return folder!;
    }
}
