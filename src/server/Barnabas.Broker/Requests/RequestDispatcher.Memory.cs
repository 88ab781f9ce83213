using System.Net;
using Barnabas.Protocol;
using Barnabas.Transport;
using Barnabas.Transport.Server;

namespace Barnabas.Broker.Requests;

/// <content>Delays or rejects the requests whose <see cref="RequestMeter"/> is short.</content>
internal sealed partial class RequestDispatcher
{
    // A connection can pipeline hundreds of requests, so beyond this depth, only very small ones are exempt from the budget.
    private const int MaxExemptInFlight = 8;
    private const int ExemptPipelinedBytes = 2 * 1024;

    private readonly LogLimiter<(IPAddress, ApiKey)> _rejections = new(time, maxPerMinute: 100);

    private static bool TryAdmit(RequestContext context, ApiHandler handler, IRequest request)
    {
        var meter = context.Memory;
        if (!meter.TryAdd(handler.EstimateExtraBytes(request)))
            return false;
        return meter.UsedBytes <= ExemptPipelinedBytes || !handler.IsPipelined || context.Connection.InFlight <= MaxExemptInFlight || meter.TryReserve();
    }

    /// <summary>Decodes and handles a request again when memory is available. The request is null if it could not be decoded.</summary>
    private async ValueTask<IOutgoingFrame?> RestartAsync(RequestContext context, ApiHandler handler, IRequest? request)
    {
        try
        {
            if (request is null)
                context.Memory.Release();
            var starting = WaitAndStartAsync();
            if (handler.IsPipelined)
                context.Connection.PauseUntil(starting);
            return await await starting;
        }
        finally
        {
            context.Release();
        }

        async Task<ValueTask<IOutgoingFrame?>> WaitAndStartAsync() =>
            await context.Memory.WaitAsync() ? Start(context, handler) : new(Reject(context, handler, request, ShortageOf(context)));
    }

    private async ValueTask<IOutgoingFrame?> SerializeLaterAsync(RequestContext context, ApiHandler handler, IRequest request, IResponse response)
    {
        try
        {
            while (await context.Memory.WaitAsync())
            {
                if (TrySerialize(context, handler, response, metrics.ErrorsOf(handler.Key)) is { } frame)
                    return Complete(context, request, frame);
            }
            var error = ShortageOf(context);
            // An error code would tell the client that the request had no effect.
            return handler.IsReadOnly
                ? Reject(context, handler, request, error)
                : throw new FrameException($"a {handler.Key} request was handled, but its response was dropped. {error.Message}");
        }
        finally
        {
            context.Release();
        }
    }

    private static KafkaException ShortageOf(RequestContext context) =>
        context.Memory.UsedBytes > context.Memory.LimitBytes
            ? new(ErrorCode.InvalidRequest, $"The request needs more than {context.Memory.LimitBytes} bytes of memory. Split it, or give the node more memory.")
            : new(ErrorCode.RequestTimedOut, "The request timed out while waiting for memory that other requests hold.");

    /// <exception cref="FrameException">The error cannot be reported in a response.</exception>
    private ResponseFrame Reject(RequestContext context, ApiHandler handler, IRequest? request, KafkaException error)
    {
        if (context.Connection.CloseReason is { } closeReason)
            throw new TransportException(closeReason);
        metrics.RecordError(handler.Key, error.ErrorCode);
        var frame = TrySerializeError(context, handler, request, error) ?? throw new FrameException($"a {handler.Key} request was rejected. {error.Message}");
        if (_rejections.TryAcquire((context.ClientAddress, handler.Key)))
            RequestLogMessages.RejectedForMemory(logger, handler.Key, context.Connection.RemoteEndPoint, error.Message);
        frame.TakeOver(context);
        return frame;
    }

    private ResponseFrame? TrySerializeError(RequestContext context, ApiHandler handler, IRequest? request, KafkaException error)
    {
        context.DisposeUntilSent();
        if (handler.BuildErrorResponse(context, request ?? handler.Descriptor.NewRequest(), error) is not { } response)
            return null;
        context.Memory.DiscardRejected();
        var written = new ErrorCounts();
        var frame = TrySerialize(context, handler, response, written);
        // Many responses have only an error code per element, which a request that was not decoded cannot get.
        if (frame is null || written.Read().Any(count => count.Error != ErrorCode.None))
            return frame;
        frame.Dispose();
        return null;
    }
}
