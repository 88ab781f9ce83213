#nullable enable
using System.Text;
using Barnabas.Client.Admin;
using Confluent.Kafka.Admin;

namespace Confluent.Kafka;

// Configurations, access control entries and credentials.
internal sealed partial class AdminClient
{
    public Task AlterConfigsAsync(Dictionary<Kafka.Admin.ConfigResource, List<Kafka.Admin.ConfigEntry>> configs, AlterConfigsOptions? options = null) =>
        Run(async () =>
        {
            var outcomes = await _client.AlterConfigsAsync(
                configs.ToDictionary(
                    config => ToResource(config.Key),
                    config => (IReadOnlyDictionary<string, string?>)config.Value.ToDictionary(entry => entry.Name, entry => (string?)entry.Value)
                ),
                options?.ValidateOnly ?? false,
                options?.RequestTimeout
            );
            var reports = outcomes
                .Select(config => new AlterConfigsReport { ConfigResource = ToResource(config.Key), Error = ErrorTranslation.ErrorOf(config.Value) })
                .ToList();
            return reports.Exists(report => report.Error.IsError) ? throw new AlterConfigsException(reports) : reports;
        });

    public Task<List<IncrementalAlterConfigsResult>> IncrementalAlterConfigsAsync(
        Dictionary<Kafka.Admin.ConfigResource, List<Kafka.Admin.ConfigEntry>> configs,
        IncrementalAlterConfigsOptions? options = null
    ) =>
        Run(async () =>
        {
            var outcomes = await _client.IncrementalAlterConfigsAsync(
                configs.ToDictionary(
                    config => ToResource(config.Key),
                    config =>
                        (IReadOnlyList<AlterConfig>)
                            config.Value.ConvertAll(entry => new AlterConfig(entry.Name, (AlterConfigOperation)(int)entry.IncrementalOperation, entry.Value))
                ),
                options?.ValidateOnly ?? false,
                options?.RequestTimeout
            );
            var reports = outcomes
                .Select(config => new IncrementalAlterConfigsReport { ConfigResource = ToResource(config.Key), Error = ErrorTranslation.ErrorOf(config.Value) })
                .ToList();
            return reports.Exists(report => report.Error.IsError)
                ? throw new IncrementalAlterConfigsException(reports)
                : reports.ConvertAll(report => new IncrementalAlterConfigsResult { ConfigResource = report.ConfigResource });
        });

    public Task<List<DescribeConfigsResult>> DescribeConfigsAsync(IEnumerable<Kafka.Admin.ConfigResource> resources, DescribeConfigsOptions? options = null) =>
        DescribeAsync(RequireNames(resources, resource => resource.Name, "resource"), options);

    private Task<List<DescribeConfigsResult>> DescribeAsync(List<Kafka.Admin.ConfigResource> resources, DescribeConfigsOptions? options) =>
        Run(async () =>
        {
            if (resources.Find(resource => resource is { Type: ResourceType.Broker, Name.Length: > 0 } && !int.TryParse(resource.Name, out _)) is { } invalid)
                throw new KafkaException(new Error(ErrorCode.Local_InvalidArg, $"Expected an int32 broker ID as the resource name, not \"{invalid.Name}\"."));
            var outcomes = await _client.DescribeConfigsAsync([.. resources.Select(ToResource)], includeSynonyms: true, timeout: options?.RequestTimeout);
            var reports = outcomes
                .Select(config => new DescribeConfigsReport
                {
                    ConfigResource = ToResource(config.Key),
                    Error = ErrorTranslation.ErrorOf(config.Value),
                    Entries = config.Value.IsSuccess ? config.Value.Value.ToDictionary(entry => entry.Name, ToEntry) : [],
                })
                .ToList();
            return reports.Exists(report => report.Error.IsError)
                ? throw new DescribeConfigsException(reports)
                : reports.ConvertAll(report => new DescribeConfigsResult { ConfigResource = report.ConfigResource, Entries = report.Entries });
        });

    public Task CreateAclsAsync(IEnumerable<AclBinding> aclBindings, CreateAclsOptions? options = null) =>
        Run(async () =>
        {
            var wanted = aclBindings.Select(ToBarnabas).ToList();
            var outcomes = await _client.CreateAclsAsync(wanted, options?.RequestTimeout);
            var reports = wanted.ConvertAll(binding => new CreateAclReport { Error = ErrorTranslation.ErrorOf(outcomes[binding]) });
            return reports.Exists(report => report.Error.IsError) ? throw new CreateAclsException(reports) : reports;
        });

    public Task<DescribeAclsResult> DescribeAclsAsync(AclBindingFilter aclBindingFilter, DescribeAclsOptions? options = null) =>
        Run(async () =>
        {
            try
            {
                var bindings = await _client.DescribeAclsAsync(ToBarnabas(aclBindingFilter), options?.RequestTimeout);
                return new DescribeAclsResult { AclBindings = [.. bindings.Select(ToConfluent)] };
            }
            catch (BarnabasException error) when (error.ErrorCode == BarnabasErrorCode.SecurityDisabled)
            {
                // A cluster without an authorizer has no ACLs. librdkafka does not treat that as an error.
                return new DescribeAclsResult { AclBindings = [] };
            }
            catch (BarnabasException error) when (error is not Barnabas.Client.KafkaTimeoutException)
            {
                throw new DescribeAclsException(new DescribeAclsReport { Error = error.ToError(), AclBindings = [] });
            }
        });

    public Task<List<DeleteAclsResult>> DeleteAclsAsync(IEnumerable<AclBindingFilter> aclBindingFilters, DeleteAclsOptions? options = null) =>
        Run(async () =>
        {
            var wanted = aclBindingFilters.Select(ToBarnabas).ToList();
            var outcomes = await _client.DeleteAclsAsync(wanted, options?.RequestTimeout);
            var reports = wanted.ConvertAll(filter => new DeleteAclsReport
            {
                Error = ErrorTranslation.ErrorOf(outcomes[filter]),
                AclBindings = outcomes[filter].IsSuccess ? [.. outcomes[filter].Value.Select(ToConfluent)] : [],
            });
            return reports.Exists(report => report.Error.IsError)
                ? throw new DeleteAclsException(reports)
                : reports.ConvertAll(report => new DeleteAclsResult { AclBindings = report.AclBindings });
        });

    public Task<DescribeUserScramCredentialsResult> DescribeUserScramCredentialsAsync(
        IEnumerable<string> users,
        DescribeUserScramCredentialsOptions? options = null
    ) =>
        Run(async () =>
        {
            var outcomes = await _client.DescribeUserScramCredentialsAsync([.. users ?? []], options?.RequestTimeout);
            var described = outcomes
                .Select(user => new UserScramCredentialsDescription
                {
                    User = user.Key,
                    Error = ErrorTranslation.ErrorOf(user.Value),
                    ScramCredentialInfos = user.Value.IsSuccess
                        ?
                        [
                            .. user.Value.Value.Select(credential => new Kafka.Admin.ScramCredentialInfo
                            {
                                Mechanism = (ScramMechanism)(int)credential.Mechanism,
                                Iterations = credential.Iterations,
                            }),
                        ]
                        : [],
                })
                .ToList();
            return described.Exists(user => user.Error.IsError)
                ? throw new DescribeUserScramCredentialsException(new DescribeUserScramCredentialsReport { UserScramCredentialsDescriptions = described })
                : new DescribeUserScramCredentialsResult { UserScramCredentialsDescriptions = described };
        });

    public Task AlterUserScramCredentialsAsync(
        IEnumerable<Kafka.Admin.UserScramCredentialAlteration> alterations,
        AlterUserScramCredentialsOptions? options = null
    ) =>
        Run(async () =>
        {
            var outcomes = await _client.AlterUserScramCredentialsAsync([.. alterations.Select(ToBarnabas)], options?.RequestTimeout);
            var reports = outcomes
                .Select(user => new AlterUserScramCredentialsReport { User = user.Key, Error = ErrorTranslation.ErrorOf(user.Value) })
                .ToList();
            return reports.Exists(report => report.Error.IsError) ? throw new AlterUserScramCredentialsException(reports) : reports;
        });

    private static Barnabas.Client.Admin.ConfigResource ToResource(Kafka.Admin.ConfigResource resource) =>
        new(
            resource.Type switch
            {
                ResourceType.Topic => ConfigResourceType.Topic,
                ResourceType.Group => ConfigResourceType.Group,
                ResourceType.Broker => ConfigResourceType.Broker,
                _ => ConfigResourceType.Unknown,
            },
            resource.Name
        );

    private static Kafka.Admin.ConfigResource ToResource(Barnabas.Client.Admin.ConfigResource resource) =>
        new()
        {
            Type = resource.Type switch
            {
                ConfigResourceType.Topic => ResourceType.Topic,
                ConfigResourceType.Group => ResourceType.Group,
                ConfigResourceType.Broker => ResourceType.Broker,
                _ => ResourceType.Unknown,
            },
            Name = resource.Name,
        };

    private static ConfigEntryResult ToEntry(Barnabas.Client.Admin.ConfigEntry entry) =>
        new()
        {
            Name = entry.Name,
            Value = entry.Value,
            IsReadOnly = entry.IsReadOnly,
            IsSensitive = entry.IsSensitive,
            IsDefault = entry.Source == ConfigEntrySource.DefaultConfig,
            Source = (ConfigSource)(int)entry.Source,
            Synonyms =
            [
                .. entry.Synonyms.Select(synonym => new Kafka.Admin.ConfigSynonym
                {
                    Name = synonym.Name,
                    Value = synonym.Value,
                    Source = (ConfigSource)(int)synonym.Source,
                }),
            ],
        };

    // Both sets of enums use Kafka's numeric values.
    private static Barnabas.Protocol.Acls.AclBinding ToBarnabas(AclBinding binding) =>
        new(
            (Barnabas.Protocol.Acls.ResourceType)(int)binding.Pattern.Type,
            binding.Pattern.Name,
            (Barnabas.Protocol.Acls.PatternType)(int)binding.Pattern.ResourcePatternType,
            binding.Entry.Principal,
            binding.Entry.Host,
            (Barnabas.Protocol.Acls.AclOperation)(int)binding.Entry.Operation,
            (Barnabas.Protocol.Acls.AclPermissionType)(int)binding.Entry.PermissionType
        );

    private static Barnabas.Protocol.Acls.AclBindingFilter ToBarnabas(AclBindingFilter filter) =>
        new(
            (Barnabas.Protocol.Acls.ResourceType)(int)filter.PatternFilter.Type,
            filter.PatternFilter.Name,
            (Barnabas.Protocol.Acls.PatternType)(int)filter.PatternFilter.ResourcePatternType,
            filter.EntryFilter.Principal,
            filter.EntryFilter.Host,
            (Barnabas.Protocol.Acls.AclOperation)(int)filter.EntryFilter.Operation,
            (Barnabas.Protocol.Acls.AclPermissionType)(int)filter.EntryFilter.PermissionType
        );

    private static AclBinding ToConfluent(Barnabas.Protocol.Acls.AclBinding binding) =>
        new()
        {
            Pattern = new()
            {
                Type = (ResourceType)(int)binding.ResourceType,
                Name = binding.ResourceName,
                ResourcePatternType = (ResourcePatternType)(int)binding.PatternType,
            },
            Entry = new()
            {
                Principal = binding.Principal,
                Host = binding.Host,
                Operation = (AclOperation)(int)binding.Operation,
                PermissionType = (AclPermissionType)(int)binding.PermissionType,
            },
        };

    private static Barnabas.Client.Admin.UserScramCredentialAlteration ToBarnabas(Kafka.Admin.UserScramCredentialAlteration alteration) =>
        alteration switch
        {
            UserScramCredentialUpsertion set => Barnabas.Client.Admin.UserScramCredentialAlteration.Set(
                set.User,
                (ScramMechanismType)(int)set.ScramCredentialInfo.Mechanism,
                set.ScramCredentialInfo.Iterations,
                Encoding.UTF8.GetString(set.Password)
            ),
            UserScramCredentialDeletion deletion => Barnabas.Client.Admin.UserScramCredentialAlteration.Delete(
                deletion.User,
                (ScramMechanismType)(int)deletion.Mechanism
            ),
            _ => throw new ArgumentException($"{alteration.GetType()} is neither a credential upsertion nor a deletion."),
        };
}
