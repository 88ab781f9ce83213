using System.Buffers.Binary;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Telemetry;
using Barnabas.Configuration;
using Barnabas.Metadata.Authorizer;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Transport.Server;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Requests;

/// <summary>
/// Parses request frames, calls their handlers and serializes the responses, for one kind of listener. Thread-safe; called from each connection's read loop.
/// </summary>
internal sealed class RequestDispatcher(
    ApiRegistry apis,
    ListenerKind kind,
    StandardAuthorizer? authorizer,
    ClientQuotaManager requestQuota,
    RequestMetrics metrics,
    RequestTracing? tracing,
    TimeProvider time,
    ILogger logger
) : IFrameHandler
{
    private const int FixedHeaderBytes = 8;

    /// <summary>The permits for CPU-intensive requests.</summary>
    internal SemaphoreSlim CpuPermits { get; } = new CpuGate();

    public event Action<ServerConnection>? ConnectionClosed;

    public bool IsPipelined(ServerConnection connection, Frame frame) =>
        frame.Memory.Length >= FixedHeaderBytes && apis.Find(BinaryPrimitives.ReadInt16BigEndian(frame.Memory.Span), kind) is { IsPipelined: true };

    public ValueTask<IOutgoingFrame?> HandleAsync(ServerConnection connection, Frame frame)
    {
        RequestContext context;
        ApiHandler handler;
        IRequest request;
        try
        {
            handler = FindHandler(frame.Memory.Span, out var version, out var isFutureApiVersions);
            (context, request) = Decode(connection, frame, handler, version, isFutureApiVersions);
        }
        catch
        {
            frame.Dispose();
            throw;
        }
        context.Arrived = time.GetTimestamp();
        return handler.IsCpuIntensive(context, request)
            ? DispatchThroughGateAsync(context, handler, request)
            : DispatchAsync(context, handler, request, context.Arrived);
    }

    // The permit covers only the synchronous part of the handler.
    private async ValueTask<IOutgoingFrame?> DispatchThroughGateAsync(RequestContext context, ApiHandler handler, IRequest request)
    {
        try
        {
            await CpuPermits.WaitAsync(context.Cancellation);
        }
        catch (OperationCanceledException)
        {
            context.ReleaseFrame();
            throw;
        }
        ValueTask<IOutgoingFrame?> response;
        try
        {
            response = DispatchAsync(context, handler, request, time.GetTimestamp());
        }
        finally
        {
            CpuPermits.Release();
        }
        return await response;
    }

    private ValueTask<IOutgoingFrame?> DispatchAsync(RequestContext context, ApiHandler handler, IRequest request, long startedAt)
    {
        ValueTask<IResponse?> handling;
        try
        {
            handling = handler.DispatchAsync(context, request);
        }
        catch (Exception e) when (e is not FrameException)
        {
            handling = ValueTask.FromException<IResponse?>(e);
        }
        if (handling.IsCompletedSuccessfully)
            return new ValueTask<IOutgoingFrame?>(Finish(context, handler, request, handling.Result, startedAt));
        if (IsSubjectToRequestQuota(context, handler))
            requestQuota.Record(context.User, context.ClientId ?? "", PercentOf(startedAt));
        return FinishLaterAsync(context, handler, request, handling);
    }

    public void OnClosed(ServerConnection connection) => ConnectionClosed?.Invoke(connection);

    private ApiHandler FindHandler(ReadOnlySpan<byte> frame, out short version, out bool isFutureApiVersions)
    {
        if (frame.Length < FixedHeaderBytes)
            throw new FrameException($"a request of {frame.Length} bytes is shorter than its header");
        var key = BinaryPrimitives.ReadInt16BigEndian(frame);
        version = BinaryPrimitives.ReadInt16BigEndian(frame[2..]);
        isFutureApiVersions = false;
        var handler = apis.Find(key, kind) ?? throw new FrameException($"the API key {key} is not known or not enabled on this listener");
        if (handler.Supports(version))
            return handler;
        // ApiVersions is the only API that responds to unsupported versions, so that the client can negotiate one (KIP-511).
        isFutureApiVersions = handler.Key == ApiKey.ApiVersions;
        if (isFutureApiVersions)
            return handler;
        var isOldConsumer = handler.Key == ApiKey.Fetch && version < handler.LowestVersion;
        throw new FrameException($"version {version} of {handler.Key} is not supported{(isOldConsumer ? $". {Hints.OldConsumer}" : "")}");
    }

    private (RequestContext Context, IRequest Request) Decode(
        ServerConnection connection,
        Frame frame,
        ApiHandler handler,
        short version,
        bool isFutureApiVersions
    )
    {
        try
        {
            var reader = new MessageReader(frame.Memory);
            var header = new RequestHeader();
            header.Read(ref reader, handler.Descriptor.RequestHeaderVersion(version));
            var request = handler.Descriptor.NewRequest();
            if (!isFutureApiVersions)
                request.Read(ref reader, version);
            return (new RequestContext(connection, frame, kind, handler.Key, version, header.CorrelationId, header.ClientId, authorizer), request);
        }
        catch (MalformedMessageException e)
        {
            throw new FrameException($"malformed {handler.Key} request, version {version}: {e.Message}", e);
        }
    }

    private async ValueTask<IOutgoingFrame?> FinishLaterAsync(RequestContext context, ApiHandler handler, IRequest request, ValueTask<IResponse?> handling)
    {
        try
        {
            var response = await handling;
            return Finish(context, handler, request, response, time.GetTimestamp());
        }
        catch (Exception e) when (e is not FrameException && !(e is OperationCanceledException && context.Cancellation.IsCancellationRequested))
        {
            return FinishWithError(context, handler, request, e);
        }
        finally
        {
            context.ReleaseFrame();
            context.DisposeUntilSent();
        }
    }

    private IOutgoingFrame? FinishWithError(RequestContext context, ApiHandler handler, IRequest request, Exception exception)
    {
        var error = exception as KafkaException;
        if (error is null)
        {
            RequestLogMessages.Failed(logger, handler.Key, context.ApiVersion, context.Connection.RemoteEndPoint, context.ClientId, exception);
            error = new KafkaException(ErrorCode.UnknownServerError, ErrorCodes.Message(ErrorCode.UnknownServerError));
        }
        context.DisposeUntilSent();
        if (handler.BuildErrorResponse(context, request, error) is { } response)
            return Finish(context, handler, request, response, time.GetTimestamp());
        context.ReleaseFrame();
        throw new FrameException($"a {handler.Key} request that expects no response failed: {error.Message}", error);
    }

    private ResponseFrame? Finish(RequestContext context, ApiHandler handler, IRequest request, IResponse? response, long startedAt)
    {
        try
        {
            tracing?.Record(context, handler, request, time.GetUtcNow(), time.GetElapsedTime(context.Arrived));
            Throttle(context, handler, response, startedAt);
            if (response is null)
                return null;
            // An unsupported ApiVersions version gets a version 0 response.
            var version = handler.Supports(context.ApiVersion) ? context.ApiVersion : (short)0;
            var headerVersion = handler.Descriptor.ResponseHeaderVersion(version);
            // Serializing can be most of a request's work, because streamed arrays are produced then. That time delays the client's next request.
            long? serializedFrom = IsSubjectToRequestQuota(context, handler) ? time.GetTimestamp() : null;
            var frame = ResponseFrame.Create(context.CorrelationId, response, version, headerVersion, context.TakeUntilSent(), metrics.ErrorsOf(handler.Key));
            if (serializedFrom is { } from)
                requestQuota.Record(context.User, context.ClientId ?? "", PercentOf(from));
            return frame;
        }
        finally
        {
            metrics.Record(request, context.ApiVersion, context.Arrived);
            context.ReleaseFrame();
            context.DisposeUntilSent();
        }
    }

    private void Throttle(RequestContext context, ApiHandler handler, IResponse? response, long startedAt)
    {
        if (IsSubjectToRequestQuota(context, handler))
            context.Throttle(requestQuota.RecordAndGetThrottleMs(context.User, context.ClientId ?? "", PercentOf(startedAt)));
        if (context.ThrottleTimeMs == 0)
            return;
        if (response is IThrottledResponse throttled)
            throttled.ThrottleTimeMs = context.ThrottleTimeMs;
        context.Connection.Mute(TimeSpan.FromMilliseconds(context.ThrottleTimeMs));
    }

    // Nodes open each connection to a controller with ApiVersions, so throttling it would delay votes and heartbeats.
    private bool IsSubjectToRequestQuota(RequestContext context, ApiHandler handler) =>
        requestQuota.IsEnabled
        && !context.IsExemptFromRequestQuota
        && handler.Listeners != ListenerKind.Controller
        && !(kind == ListenerKind.Controller && handler.Key == ApiKey.ApiVersions);

    /// <summary>Returns the elapsed time as a percentage of one CPU-second.</summary>
    private double PercentOf(long startedAt) => time.GetElapsedTime(startedAt).TotalSeconds * 100;
}
