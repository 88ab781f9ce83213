// ApiVersions, versions 0-4. The response is derived from the registered handlers. Versions that Apache Kafka 4 removed (KIP-896) are served but not
// advertised.
// An unsupported request version gets a version 0 response with UNSUPPORTED_VERSION and only this API's version range (KIP-511).
// Features with a minimum level of 0 are omitted below version 4, because older clients cannot parse them (KIP-1022).
using System.Buffers;
using Barnabas.Broker.Cache;
using Barnabas.Broker.Requests;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class ApiVersionsApi(ApiRegistry apis, MetadataCache metadata, Func<short> kraftVersion, BrokerConfig config)
    : ApiHandler<ApiVersionsRequest, ApiVersionsResponse>(ApiKey.ApiVersions, ListenerKind.Any)
{
    private static readonly SearchValues<char> NameCharacters = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-.");
    private const short FirstVersionWithNames = 3;
    private const short FirstVersionWithZeroLevels = 4;

    private readonly IReadOnlyDictionary<string, FeatureRange> _brokerFeatures = ControllerOptions.SupportedFeaturesOf(config.UnstableFeatureVersionsEnable);

    // As in Kafka, unstable.api.versions.enable also enables unstable features on a controller listener.
    private readonly IReadOnlyDictionary<string, FeatureRange> _controllerFeatures = ControllerOptions.SupportedFeaturesOf(
        config.GetBoolean("unstable.api.versions.enable")
    );

    protected override ValueTask<ApiVersionsResponse?> HandleAsync(RequestContext context, ApiVersionsRequest request)
    {
        if (!Supports(context.ApiVersion))
            return new(Unsupported());
        if (context.ApiVersion >= FirstVersionWithNames && !(IsValidName(request.ClientSoftwareName) && IsValidName(request.ClientSoftwareVersion)))
            return new(new ApiVersionsResponse { ErrorCode = ErrorCode.InvalidRequest });
        if (context.ApiVersion >= FirstVersionWithNames)
            (context.Connection.SoftwareName, context.Connection.SoftwareVersion) = (request.ClientSoftwareName, request.ClientSoftwareVersion);
        var response = new ApiVersionsResponse();
        foreach (var handler in apis.Of(context.ListenerKind))
            response.ApiKeys.Add(Range(handler));
        AddFeatures(response, context.ListenerKind == ListenerKind.Controller ? _controllerFeatures : _brokerFeatures, context.ApiVersion);
        return new(response);
    }

    protected override ApiVersionsResponse ErrorResponse(RequestContext context, ApiVersionsRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };

    private void AddFeatures(ApiVersionsResponse response, IReadOnlyDictionary<string, FeatureRange> supported, short version)
    {
        foreach (var (name, range) in supported)
        {
            if (range.Min > 0 || version >= FirstVersionWithZeroLevels)
                response.SupportedFeatures.Add(
                    new()
                    {
                        Name = name,
                        MinVersion = range.Min,
                        MaxVersion = range.Max,
                    }
                );
        }
        var image = metadata.Image;
        response.FinalizedFeaturesEpoch = image.Provenance.LastContainedOffset;
        AddFinalized(response, FeaturesImage.MetadataVersionFeature, image.Features.MetadataVersion);
        AddFinalized(response, FeaturesImage.KRaftVersionFeature, kraftVersion());
        foreach (var (name, level) in image.Features.Finalized)
            AddFinalized(response, name, level);
    }

    private static void AddFinalized(ApiVersionsResponse response, string name, short level)
    {
        if (level > 0)
            response.FinalizedFeatures.Add(
                new()
                {
                    Name = name,
                    MinVersionLevel = level,
                    MaxVersionLevel = level,
                }
            );
    }

    private ApiVersionsResponse Unsupported()
    {
        var response = new ApiVersionsResponse { ErrorCode = ErrorCode.UnsupportedVersion };
        response.ApiKeys.Add(Range(this));
        return response;
    }

    private static ApiVersionsResponse.ApiVersion Range(ApiHandler handler) =>
        new()
        {
            ApiKey = (short)handler.Key,
            MinVersion = handler.AdvertisedLowestVersion,
            MaxVersion = handler.HighestVersion,
        };

    /// <summary>Allows letters, digits, '-' and '.'; the first and last characters must be alphanumeric (KIP-511).</summary>
    private static bool IsValidName(string name) =>
        name.Length > 0 && char.IsAsciiLetterOrDigit(name[0]) && char.IsAsciiLetterOrDigit(name[^1]) && !name.AsSpan().ContainsAnyExcept(NameCharacters);
}
