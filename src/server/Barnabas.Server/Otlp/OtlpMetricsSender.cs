using Barnabas.Broker.Telemetry;
using OpenTelemetry.Exporter;

namespace Barnabas.Server.Otlp;

/// <summary>Posts metrics to a collector. Not thread-safe.</summary>
internal sealed class OtlpMetricsSender : IDisposable
{
    // About 2 MB, because collectors limit the size of a request.
    private const int MaxSamplesPerRequest = 20_000;

    private readonly Uri _endpoint;
    private readonly OtlpMetricsEncoder _encoder;
    private readonly HttpClient _http;

    /// <exception cref="ArgumentException">OTEL_EXPORTER_OTLP_HEADERS is malformed.</exception>
    public OtlpMetricsSender(OtlpExporterOptions options, OtlpMetricsEncoder encoder)
    {
        (_endpoint, _encoder, _http) = (options.Endpoint, encoder, options.HttpClientFactory());
        foreach (var header in (options.Headers ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var parts = Uri.UnescapeDataString(header).Split('=', 2, StringSplitOptions.TrimEntries);
            if (parts is not [var name, var value] || !_http.DefaultRequestHeaders.TryAddWithoutValidation(name, value))
                throw new ArgumentException("OTEL_EXPORTER_OTLP_HEADERS must be a comma-separated list of NAME=VALUE pairs.");
        }
    }

    /// <returns>False if the collector is unreachable or rejected a request.</returns>
    public async Task<bool> TrySendAsync(IReadOnlyList<MetricSample> samples, DateTimeOffset now)
    {
        try
        {
            foreach (var chunk in samples.Chunk(MaxSamplesPerRequest))
            {
                using var request = new HttpRequestMessage(HttpMethod.Post, _endpoint) { Content = new ByteArrayContent(_encoder.Encode(chunk, now)) };
                request.Content.Headers.ContentType = new("application/x-protobuf");
                using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
                response.EnsureSuccessStatusCode();
            }
            return true;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }

    public void Dispose() => _http.Dispose();
}
