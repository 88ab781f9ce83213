using System.Diagnostics;
using System.Globalization;
using Barnabas.Client.Consumer;
using Barnabas.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Bench.Clients;

/// <summary>
/// Several Barnabas.Hosting handlers with default options, each in its own group, drain a topic. It fails if a record is skipped or repeated.
/// </summary>
internal static class BacklogLoad
{
    /// <summary>Runs <c>SERVERS TOPIC RECORDS HANDLERS</c>. Prints MB per second, without the first tenth, and the peak resident memory in MB.</summary>
    public static async Task RunAsync(string[] arguments)
    {
        var (servers, topic, handlers) = (arguments[0], arguments[1], int.Parse(arguments[3], CultureInfo.InvariantCulture));
        var records = long.Parse(arguments[2], CultureInfo.InvariantCulture) * handlers;
        var (warmUp, handled, start) = (records / 10, 0L, 0L);
        var done = new TaskCompletionSource<double>(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var kafka = builder.Services.AddBarnabas(servers);
        for (var number = 0; number < handlers; number++)
        {
            var (group, nextOffsets) = ($"{topic}-{Environment.ProcessId}-{number}", new Dictionary<int, long>());
            kafka.AddHandler<string, byte[]>(
                topic,
                (record, _, _) => Handle(record, nextOffsets),
                configure: options => options with { GroupId = group, AutoOffsetReset = OffsetReset.Earliest }
            );
        }

        using var host = builder.Build();
        await host.StartAsync();
        host.Services.GetRequiredService<IHostApplicationLifetime>()
            .ApplicationStopping.Register(() => done.TrySetException(new InvalidOperationException("A handler has failed.")));
        var rate = await done.Task;
        await host.StopAsync();
        using var process = Process.GetCurrentProcess();
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{rate:0} {process.PeakWorkingSet64 / 1e6:0.0}"));

        Task Handle(ConsumeResult<string, byte[]> record, Dictionary<int, long> nextOffsets)
        {
            lock (nextOffsets)
            {
                if (record.Offset != nextOffsets.GetValueOrDefault(record.Partition))
                    done.TrySetException(new InvalidOperationException($"Offset {record.Offset} of {record.TopicPartition} was handled out of order."));
                nextOffsets[record.Partition] = record.Offset + 1;
            }

            var count = Interlocked.Increment(ref handled);
            if (count == warmUp)
                Volatile.Write(ref start, Stopwatch.GetTimestamp());
            if (count == records)
                done.TrySetResult((records - warmUp) * record.Value.Length / 1e6 / Stopwatch.GetElapsedTime(Volatile.Read(ref start)).TotalSeconds);
            return Task.CompletedTask;
        }
    }
}
