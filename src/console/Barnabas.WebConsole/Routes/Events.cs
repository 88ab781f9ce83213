using System.IO.Pipelines;
using System.Net.ServerSentEvents;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Protocol;
using Barnabas.Web;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Routes;

/// <summary>Streams responses as server-sent events with JSON payloads.</summary>
internal static class Events
{
    public const string ContentType = "text/event-stream";

    /// <summary>Sends one event per item. An error is sent as a final event named <c>failure</c>.</summary>
    public static HttpAnswer Of<T>(IAsyncEnumerable<T> items, JsonTypeInfo<T> type)
    {
        var response = new HttpAnswer { ContentType = ContentType };
        // Disable proxy buffering.
        response.AddHeader("X-Accel-Buffering", "no");
        response.Stream = async (output, stop) =>
        {
            await using var stream = output.AsStream(leaveOpen: true);
            try
            {
                await SseFormatter.WriteAsync(items.Select(item => new SseItem<T>(item)), stream, (item, buffer) => Write(buffer, item.Data, type), stop);
            }
            catch (Exception error) when (error is ObjectDisposedException or KafkaException && stop.IsCancellationRequested)
            {
                // Closing a session cancels its streams and then disposes its clients, which fails the requests in flight.
                throw new OperationCanceledException(error.Message, error, stop);
            }
            catch (Exception error) when (error is KafkaException or FormatException)
            {
                await WriteFailureAsync(output, error.Message, stop);
            }
        };
        return response;
    }

    /// <summary>Writes the last event of a stream that failed.</summary>
    public static async Task WriteFailureAsync(PipeWriter output, string message, CancellationToken stop)
    {
        await using var stream = output.AsStream(leaveOpen: true);
        SseItem<Failure>[] last = [new(new Failure(message), "failure")];
        await SseFormatter.WriteAsync(last.ToAsyncEnumerable(), stream, (item, buffer) => Write(buffer, item.Data, ConsoleJson.Default.Failure), stop);
    }

    private static void Write<T>(System.Buffers.IBufferWriter<byte> buffer, T item, JsonTypeInfo<T> type)
    {
        using var json = new Utf8JsonWriter(buffer);
        JsonSerializer.Serialize(json, item, type);
    }
}
