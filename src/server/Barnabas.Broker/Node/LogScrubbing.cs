using Barnabas.Broker.Telemetry;
using Barnabas.Configuration.Brokers;
using Barnabas.Storage;
using Barnabas.Storage.Scrubbing;

namespace Barnabas.Broker.Node;

/// <summary>Runs a scrubber for each directory that holds a log of this node, and collects their metrics. Thread-safe.</summary>
internal sealed class LogScrubbing : IDisposable
{
    private readonly LogFaultCounters _faults;
    private readonly DirectoryScrubber[] _scrubbers;

    /// <summary>Starts the scrubbers. The logs must have been loaded, or a pass would omit them.</summary>
    public LogScrubbing(NodeCore core)
    {
        _faults = core.Services.Faults;
        var (metadataLog, options) = (core.Services.MetadataLog!, OptionsOf(core.DynamicConfig.Current));
        var directories = core.Logs.LiveDirectories.Where(_ => core.Config.IsBroker).Select(directory => directory.State).Union([metadataLog.LogDirectory]);
        _scrubbers = [.. directories.Select(directory => new DirectoryScrubber(core.Services, directory, () => LogsIn(directory), options))];
        core.DynamicConfig.Changed += changed => Array.ForEach(_scrubbers, scrubber => scrubber.Reconfigure(OptionsOf(changed)));

        IEnumerable<UnifiedLog> LogsIn(LogDirectoryState directory) => core.Logs.Logs.Append(metadataLog).Where(log => log.LogDirectory == directory);
    }

    public void Dispose() => Array.ForEach(_scrubbers, static scrubber => scrubber.Dispose());

    public IEnumerable<MetricSample> ReadMetrics()
    {
        yield return MetricSample.Gauge("barnabas_log_damaged_segments", "Segments with damage that has not been repaired.", _faults.Damaged.List().Count);
        yield return MetricSample.Counter("barnabas_log_segment_repairs_total", "Segments repaired from another replica since the start.", _faults.Repairs);
        foreach (var scrubber in _scrubbers)
        {
            var directory = ("logDirectory", scrubber.Directory.Path);
            yield return MetricSample.Counter("barnabas_log_scrub_bytes_total", "Bytes of segments that the scrubber has read.", scrubber.BytesRead, directory);
            yield return MetricSample.Gauge(
                "barnabas_log_scrub_remaining_bytes",
                "Bytes that the current scrub pass has yet to verify.",
                scrubber.RemainingBytes,
                directory
            );
            yield return MetricSample.Gauge(
                "barnabas_log_scrub_overdue_seconds",
                "Seconds by which the current scrub pass exceeds the interval.",
                scrubber.OverdueMs / 1000,
                directory
            );
            yield return MetricSample.Gauge(
                "barnabas_log_scrub_last_completed_timestamp_seconds",
                "When a scrub pass was last completed, in Unix epoch seconds; 0 if never.",
                scrubber.CompletedMs / 1000,
                directory
            );
        }
    }

    private static ScrubOptions OptionsOf(BrokerConfig config) =>
        new(config.GetLong("barnabas.log.scrub.interval.ms"), config.GetLong("barnabas.log.scrub.max.bytes.per.second"));
}
