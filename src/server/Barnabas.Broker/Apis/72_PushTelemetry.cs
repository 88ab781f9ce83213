// PushTelemetry, version 0: accepts client metrics, subject to limits, and exposes them with the broker's metrics (KIP-714).
using Barnabas.Broker.Requests;
using Barnabas.Broker.Telemetry;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class PushTelemetryApi(ClientTelemetry telemetry) : ApiHandler<PushTelemetryRequest, PushTelemetryResponse>(ApiKey.PushTelemetry)
{
    protected override ValueTask<PushTelemetryResponse?> HandleAsync(RequestContext context, PushTelemetryRequest request)
    {
        telemetry.Push(request, TelemetryAttributes.Of(context));
        return new(new PushTelemetryResponse());
    }

    protected override PushTelemetryResponse ErrorResponse(RequestContext context, PushTelemetryRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
