using System.Diagnostics.Metrics;
using Barnabas.Client.Telemetry;
using Barnabas.Hosting;
using Barnabas.Protocol.Threading;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;

namespace Barnabas.EntityFrameworkCore.Outbox;

/// <summary>Counts an outbox's rows while the metric has a listener. It is independent of the relay, so it also reports during a broker outage.</summary>
internal sealed class BacklogMetric<TContext>(OutboxOptions options, IServiceProvider services) : BackgroundService
    where TContext : DbContext
{
    private const int PollsPerCount = 5;

    private volatile Measurement<long>[] _backlog = [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var environment = ClusterSettings.EnvironmentOf(services);
        var logger = environment.LoggerFactory.CreateLogger(LogMessages.Category);
        var table = new OutboxTable<TContext>(options, services);
        using var meter = new Meter(ClientTelemetry.Name);
        var gauge = meter.CreateObservableGauge("barnabas.outbox.backlog", () => _backlog, "{message}", "Committed records that are still in the outbox.");
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                _backlog = gauge.Enabled
                    ? [new(await table.CountAsync(stoppingToken), new KeyValuePair<string, object?>("db.context", typeof(TContext).Name))]
                    : [];
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                _backlog = [];
                if (!stoppingToken.IsCancellationRequested)
                    LogMessages.CountFailed(logger, typeof(TContext).Name, LogMessages.ReasonOf(error));
            }
            await Task.Delay(options.PollInterval * PollsPerCount, environment.Time, stoppingToken).Ended();
        }
    }
}
