using System.Buffers.Binary;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Telemetry;
using Barnabas.Configuration;
using Barnabas.Metadata.Authorizer;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Barnabas.Transport.Server;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Requests;

/// <summary>
/// Parses request frames, calls their handlers and serializes the responses, for one kind of listener. Thread-safe; called from each connection's read loop.
/// </summary>
internal sealed partial class RequestDispatcher(
    ApiRegistry apis,
    ListenerKind kind,
    StandardAuthorizer? authorizer,
    ClientQuotaManager requestQuota,
    HandlerMemory memory,
    RequestMetrics metrics,
    RequestTracing? tracing,
    TimeProvider time,
    ILogger logger
) : IFrameHandler
{
    private const int FixedHeaderBytes = 8;

    /// <summary>The permits for CPU-intensive requests.</summary>
    internal SemaphoreSlim CpuPermits { get; } = new CpuGate();

    /// <inheritdoc cref="RequestContext.Evidence"/>
    public ClientEvidence? Evidence { get; init; }

    public event Action<ServerConnection>? ConnectionClosed;

    public bool IsPipelined(ServerConnection connection, Frame frame) =>
        frame.Memory.Length >= FixedHeaderBytes && apis.Find(BinaryPrimitives.ReadInt16BigEndian(frame.Memory.Span), kind) is { IsPipelined: true };

    public ValueTask<IOutgoingFrame?> HandleAsync(ServerConnection connection, Frame frame)
    {
        RequestContext? context = null;
        try
        {
            var handler = FindHandler(frame.Memory.Span, out var version);
            context = ReadHeader(connection, frame, handler, version);
            return Start(context, handler);
        }
        catch
        {
            if (context is null)
                frame.Dispose();
            context?.Release();
            throw;
        }
    }

    private ValueTask<IOutgoingFrame?> Start(RequestContext context, ApiHandler handler)
    {
        var request = TryDecode(context, handler);
        if (request is null || !TryAdmit(context, handler, request))
            return RestartAsync(context, handler, request);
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
        finally
        {
            context.Release();
        }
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
            return Finish(context, handler, request, handling.Result, startedAt);
        if (IsSubjectToRequestQuota(context, handler))
            requestQuota.Record(context.User, context.ClientId ?? "", PercentOf(startedAt));
        return FinishLaterAsync(context, handler, request, handling);
    }

    public void OnClosed(ServerConnection connection) => ConnectionClosed?.Invoke(connection);

    private ApiHandler FindHandler(ReadOnlySpan<byte> frame, out short version)
    {
        if (frame.Length < FixedHeaderBytes)
            throw new FrameException($"a request of {frame.Length} bytes is shorter than its header");
        var key = BinaryPrimitives.ReadInt16BigEndian(frame);
        version = BinaryPrimitives.ReadInt16BigEndian(frame[2..]);
        var handler = apis.Find(key, kind) ?? throw new FrameException($"the API key {key} is not known or not enabled on this listener");
        // ApiVersions is the only API that responds to unsupported versions, so that the client can negotiate one (KIP-511).
        if (handler.Supports(version) || handler.Key == ApiKey.ApiVersions)
            return handler;
        var isOldConsumer = handler.Key == ApiKey.Fetch && version < handler.LowestVersion;
        throw new FrameException($"version {version} of {handler.Key} is not supported{(isOldConsumer ? $". {Hints.OldConsumer}" : "")}");
    }

    private RequestContext ReadHeader(ServerConnection connection, Frame frame, ApiHandler handler, short version)
    {
        try
        {
            var reader = new MessageReader(frame.Memory);
            var header = new RequestHeader();
            header.Read(ref reader, handler.Descriptor.RequestHeaderVersion(version));
            return new RequestContext(connection, frame, kind, handler.Key, version, header.CorrelationId, header.ClientId, authorizer)
            {
                Memory = new(memory, connection),
                HeaderBytes = reader.Position,
                Evidence = Evidence,
            };
        }
        catch (MalformedMessageException e)
        {
            throw Malformed(handler, version, e);
        }
    }

    /// <returns>Null if the memory for the request is not available.</returns>
    private static IRequest? TryDecode(RequestContext context, ApiHandler handler)
    {
        try
        {
            FailurePoint.Reach("request.decode");
            context.Memory.BeginRequest();
            var request = handler.Descriptor.NewRequest();
            if (handler.Supports(context.ApiVersion))
            {
                var reader = new MessageReader(context.Body) { Meter = context.Memory };
                request.Read(ref reader, context.ApiVersion);
            }
            return request;
        }
        catch (MemoryLimitException)
        {
            return null;
        }
        catch (MalformedMessageException e)
        {
            throw Malformed(handler, context.ApiVersion, e);
        }
    }

    private static FrameException Malformed(ApiHandler handler, short version, MalformedMessageException e) =>
        new($"malformed {handler.Key} request, version {version}: {e.Message}", e);

    private async ValueTask<IOutgoingFrame?> FinishLaterAsync(RequestContext context, ApiHandler handler, IRequest request, ValueTask<IResponse?> handling)
    {
        try
        {
            ValueTask<IOutgoingFrame?> finishing;
            try
            {
                var response = await handling;
                finishing = Finish(context, handler, request, response, time.GetTimestamp());
            }
            catch (MemoryLimitException)
            {
                finishing = RestartAsync(context, handler, request);
            }
            catch (Exception e) when (e is not FrameException && !(e is OperationCanceledException && context.Cancellation.IsCancellationRequested))
            {
                finishing = FinishWithError(context, handler, request, e);
            }
            return await finishing;
        }
        finally
        {
            context.Release();
        }
    }

    private ValueTask<IOutgoingFrame?> FinishWithError(RequestContext context, ApiHandler handler, IRequest request, Exception exception)
    {
        var error = exception as KafkaException;
        if (error is null)
        {
            RequestLogMessages.Failed(logger, handler.Key, context.ApiVersion, context.Connection.RemoteEndPoint, context.ClientId, exception);
            error = new KafkaException(ErrorCode.UnknownServerError, ErrorCodes.Message(ErrorCode.UnknownServerError));
        }
        context.DisposeUntilSent();
        return handler.BuildErrorResponse(context, request, error) is { } response
            ? Finish(context, handler, request, response, time.GetTimestamp())
            : throw new FrameException($"a {handler.Key} request that expects no response failed: {error.Message}", error);
    }

    /// <summary>Serializes the response. If this method throws, the caller releases the context.</summary>
    private ValueTask<IOutgoingFrame?> Finish(RequestContext context, ApiHandler handler, IRequest request, IResponse? response, long startedAt)
    {
        if (context.Memory.IsShort)
            return RestartAsync(context, handler, request);
        tracing?.Record(context, handler, request, time.GetUtcNow(), time.GetElapsedTime(context.Arrived));
        Throttle(context, handler, response, startedAt);
        var frame = response is null ? null : TrySerialize(context, handler, response, metrics.ErrorsOf(handler.Key));
        return frame is null && response is not null ? SerializeLaterAsync(context, handler, request, response) : new(Complete(context, request, frame));
    }

    /// <returns>Null if the memory for the response is not available.</returns>
    private ResponseFrame? TrySerialize(RequestContext context, ApiHandler handler, IResponse response, ErrorCounts? errors)
    {
        // An unsupported ApiVersions version gets a version 0 response.
        var version = handler.Supports(context.ApiVersion) ? context.ApiVersion : (short)0;
        // Serializing can be most of a request's work, because streamed arrays are produced then. That time delays the client's next request.
        long? serializedFrom = IsSubjectToRequestQuota(context, handler) ? time.GetTimestamp() : null;
        ResponseFrame? frame;
        try
        {
            FailurePoint.Reach("request.serialize");
            context.Memory.BeginResponse();
            frame = ResponseFrame.Create(context.CorrelationId, response, version, handler.Descriptor.ResponseHeaderVersion(version), errors, context.Memory);
        }
        catch (MemoryLimitException)
        {
            frame = null;
        }
        if (serializedFrom is { } from)
            requestQuota.Record(context.User, context.ClientId ?? "", PercentOf(from));
        return frame;
    }

    private ResponseFrame? Complete(RequestContext context, IRequest request, ResponseFrame? frame)
    {
        metrics.Record(request, context.ApiVersion, context.Arrived);
        frame?.TakeOver(context);
        context.Release();
        return frame;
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
