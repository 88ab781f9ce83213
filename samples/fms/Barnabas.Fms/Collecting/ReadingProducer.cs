using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Fms.Machinery;
using Barnabas.Fms.Readings;
using Barnabas.Protocol;
using Barnabas.Transport.Tls;

namespace Barnabas.Fms.Collecting;

/// <summary>Polls the FMS API for each device and produces the readings to a topic. This is the programmatic equivalent of the HTTP source.</summary>
public sealed class ReadingProducer : IAsyncDisposable
{
    private const int MaxResponseBytes = 1024 * 1024;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http;
    private readonly Producer<string?, ReadOnlyMemory<byte>?> _producer;
    private readonly Uri _api;
    private readonly string _topic;
    private readonly int _devices;
    private readonly TimeProvider _time;
    private readonly TextWriter _output;

    /// <summary>Creates the producer without starting to poll.</summary>
    /// <param name="connection">The cluster.</param>
    /// <param name="topic">The destination topic. The key is the device id.</param>
    /// <param name="api">The API, as <c>http://host:port/</c>.</param>
    /// <param name="devices">The number of devices to poll, starting at id 1.</param>
    /// <param name="environment">The client environment.</param>
    /// <param name="output">Receives a line for each reading sent.</param>
    public ReadingProducer(FmsConnection connection, string topic, Uri api, int devices, ClientEnvironment environment, TextWriter output)
    {
        ArgumentNullException.ThrowIfNull(environment);
        (_topic, _api, _devices, _time, _output) = (topic, api, devices, environment.Time, output);
        _http = new HttpClient(CertificateValidator.WithDefaultTrust(new())) { Timeout = RequestTimeout, MaxResponseContentBufferSize = MaxResponseBytes };
        _producer = new Producer<string?, ReadOnlyMemory<byte>?>(
            connection.Producer with
            {
                ClientId = "fms-producer",
                EnableIdempotence = true,
                Linger = TimeSpan.Zero,
            },
            Serializers.Utf8,
            Serializers.Memory,
            environment
        );
    }

    /// <summary>Polls every device once.</summary>
    /// <returns>How many devices could not be read or sent.</returns>
    public async Task<int> RunRoundAsync(CancellationToken stop)
    {
        var failed = 0;
        for (var device = 1; device <= _devices; device++)
        {
            try
            {
                var report = await CollectAsync(device, stop);
                await _output.WriteLineAsync(
                    $"device {device} -> {_topic}-{report.TopicPartition.Partition.ToString(CultureInfo.InvariantCulture)} @ "
                        + $"{report.Offset.ToString(CultureInfo.InvariantCulture)}"
                );
            }
            catch (Exception error)
                when (error is HttpRequestException or InvalidDataException or KafkaException
                    || (error is OperationCanceledException && !stop.IsCancellationRequested)
                )
            {
                failed++;
                await _output.WriteLineAsync($"device {device}: {error.Message}");
            }
        }

        await _output.FlushAsync(stop);
        return failed;
    }

    /// <summary>Polls at the given interval until cancelled.</summary>
    public async Task RunAsync(TimeSpan interval, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(interval, _time);
        do _ = await RunRoundAsync(stop);
        while (await timer.WaitForNextTickAsync(stop));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _producer.DisposeAsync();
        _http.Dispose();
    }

    private async Task<DeliveryReport> CollectAsync(int device, CancellationToken stop)
    {
        var key = device.ToString(CultureInfo.InvariantCulture);
        var response = await _http.GetByteArrayAsync(new Uri(_api, key + "/"), stop);
        return await _producer.ProduceAsync(new(_topic, key, WithSchema(response, Encoding.ASCII.GetBytes(key))), stop);
    }

    private static ReadOnlyMemory<byte> WithSchema(ReadOnlySpan<byte> response, ReadOnlySpan<byte> key)
    {
        if (!ReadingParser.TryParse(response, key, out var reading) || reading.TimeJson.IsEmpty)
            throw new InvalidDataException("the API response is not a valid reading: " + Encoding.UTF8.GetString(response[..Math.Min(response.Length, 100)]));
        var output = new ArrayBufferWriter<byte>(1024);
        using var writer = new Utf8JsonWriter(output);
        ReadingWriter.WriteWithSchema(output, writer, reading);
        return output.WrittenMemory;
    }
}
