namespace Confluent.Kafka;

/// <summary>Kafka protocol error codes, and negative codes for client-side errors.</summary>
public enum ErrorCode
{
    /// <summary>A batch is malformed.</summary>
    Local_BadMsg = -199,

    /// <summary>A batch cannot be decompressed.</summary>
    Local_BadCompression = -198,

    /// <summary>The client was disposed.</summary>
    Local_Destroy = -197,

    /// <summary>Communication with the broker failed.</summary>
    Local_Fail = -196,

    /// <summary>A connection failed.</summary>
    Local_Transport = -195,

    /// <summary>A critical system resource is unavailable.</summary>
    Local_CritSysResource = -194,

    /// <summary>A host name could not be resolved.</summary>
    Local_Resolve = -193,

    /// <summary>The message was not delivered in time.</summary>
    Local_MsgTimedOut = -192,

    /// <summary>The end of a partition is reached.</summary>
    Local_PartitionEOF = -191,

    /// <summary>The topic has no such partition.</summary>
    Local_UnknownPartition = -190,

    /// <summary>A file cannot be read or written.</summary>
    Local_FS = -189,

    /// <summary>There is no such topic.</summary>
    Local_UnknownTopic = -188,

    /// <summary>No broker can be reached.</summary>
    Local_AllBrokersDown = -187,

    /// <summary>An argument or a configuration is not valid.</summary>
    Local_InvalidArg = -186,

    /// <summary>The operation timed out.</summary>
    Local_TimedOut = -185,

    /// <summary>The producer queue is full.</summary>
    Local_QueueFull = -184,

    /// <summary>There are too few in-sync replicas.</summary>
    Local_IsrInsuff = -183,

    /// <summary>A broker changed.</summary>
    Local_NodeUpdate = -182,

    /// <summary>TLS failed.</summary>
    Local_Ssl = -181,

    /// <summary>The coordinator is not known yet.</summary>
    Local_WaitCoord = -180,

    /// <summary>There is no such group.</summary>
    Local_UnknownGroup = -179,

    /// <summary>The operation is in progress.</summary>
    Local_InProgress = -178,

    /// <summary>An earlier operation is in progress.</summary>
    Local_PrevInProgress = -177,

    /// <summary>There is a subscription already.</summary>
    Local_ExistingSubscription = -176,

    /// <summary>Partitions are being assigned.</summary>
    Local_AssignPartitions = -175,

    /// <summary>Partitions are being revoked.</summary>
    Local_RevokePartitions = -174,

    /// <summary>Conflicting use.</summary>
    Local_Conflict = -173,

    /// <summary>The operation is not valid now.</summary>
    Local_State = -172,

    /// <summary>The protocol is not known.</summary>
    Local_UnknownProtocol = -171,

    /// <summary>Not implemented.</summary>
    Local_NotImplemented = -170,

    /// <summary>Authentication failed.</summary>
    Local_Authentication = -169,

    /// <summary>There is no offset to commit.</summary>
    Local_NoOffset = -168,

    /// <summary>The response is outdated.</summary>
    Local_Outdated = -167,

    /// <summary>The request timed out before it was sent.</summary>
    Local_TimedOutQueue = -166,

    /// <summary>The broker does not support the feature.</summary>
    Local_UnsupportedFeature = -165,

    /// <summary>Waiting for a cache update.</summary>
    Local_WaitCache = -164,

    /// <summary>The operation was interrupted.</summary>
    Local_Intr = -163,

    /// <summary>The key cannot be serialized.</summary>
    Local_KeySerialization = -162,

    /// <summary>The value cannot be serialized.</summary>
    Local_ValueSerialization = -161,

    /// <summary>The key cannot be deserialized.</summary>
    Local_KeyDeserialization = -160,

    /// <summary>The value cannot be deserialized.</summary>
    Local_ValueDeserialization = -159,

    /// <summary>Some of several operations failed.</summary>
    Local_Partial = -158,

    /// <summary>The object is read-only.</summary>
    Local_ReadOnly = -157,

    /// <summary>There is no such entry.</summary>
    Local_NoEnt = -156,

    /// <summary>A message is truncated.</summary>
    Local_Underflow = -155,

    /// <summary>The type is wrong.</summary>
    Local_InvalidType = -154,

    /// <summary>The operation can be retried.</summary>
    Local_Retry = -153,

    /// <summary>The message was purged from the queue.</summary>
    Local_PurgeQueue = -152,

    /// <summary>The message was purged while in flight.</summary>
    Local_PurgeInflight = -151,

    /// <summary>A fatal error made the client unusable.</summary>
    Local_Fatal = -150,

    /// <summary>The state is inconsistent.</summary>
    Local_Inconsistent = -149,

    /// <summary>Continuing would violate the gapless guarantee.</summary>
    Local_GaplessGuarantee = -148,

    /// <summary>Consume was not called for longer than max.poll.interval.ms.</summary>
    Local_MaxPollExceeded = -147,

    /// <summary>There is no such broker.</summary>
    Local_UnknownBroker = -146,

    /// <summary>The feature is not configured.</summary>
    Local_NotConfigured = -145,

    /// <summary>The client was fenced by a newer instance.</summary>
    Local_Fenced = -144,

    /// <summary>An application-generated error.</summary>
    Local_Application = -143,

    /// <summary>The partition assignment was lost.</summary>
    Local_AssignmentLost = -142,

    /// <summary>There was nothing to do.</summary>
    Local_Noop = -141,

    /// <summary>There is no offset to reset to.</summary>
    Local_AutoOffsetReset = -140,

    /// <summary>Log truncation was detected.</summary>
    Local_LogTruncation = -139,

    /// <summary>Another message of the same batch was rejected.</summary>
    Local_InvalidDifferentRecord = -138,

    /// <summary>A broker connection was destroyed.</summary>
    Local_DestroyBroker = -137,

    /// <summary>Kafka's <c>UNKNOWN_SERVER_ERROR</c>.</summary>
    Unknown = -1,

    /// <summary>Success.</summary>
    NoError = 0,

    /// <summary>Kafka's <c>OFFSET_OUT_OF_RANGE</c>.</summary>
    OffsetOutOfRange = 1,

    /// <summary>Kafka's <c>CORRUPT_MESSAGE</c>.</summary>
    InvalidMsg = 2,

    /// <summary>Kafka's <c>UNKNOWN_TOPIC_OR_PARTITION</c>.</summary>
    UnknownTopicOrPart = 3,

    /// <summary>Kafka's <c>INVALID_FETCH_SIZE</c>.</summary>
    InvalidMsgSize = 4,

    /// <summary>Kafka's <c>LEADER_NOT_AVAILABLE</c>.</summary>
    LeaderNotAvailable = 5,

    /// <summary>Kafka's <c>NOT_LEADER_OR_FOLLOWER</c>.</summary>
    NotLeaderForPartition = 6,

    /// <summary>Kafka's <c>REQUEST_TIMED_OUT</c>.</summary>
    RequestTimedOut = 7,

    /// <summary>Kafka's <c>BROKER_NOT_AVAILABLE</c>.</summary>
    BrokerNotAvailable = 8,

    /// <summary>Kafka's <c>REPLICA_NOT_AVAILABLE</c>.</summary>
    ReplicaNotAvailable = 9,

    /// <summary>Kafka's <c>MESSAGE_TOO_LARGE</c>.</summary>
    MsgSizeTooLarge = 10,

    /// <summary>Kafka's <c>STALE_CONTROLLER_EPOCH</c>.</summary>
    StaleCtrlEpoch = 11,

    /// <summary>Kafka's <c>OFFSET_METADATA_TOO_LARGE</c>.</summary>
    OffsetMetadataTooLarge = 12,

    /// <summary>Kafka's <c>NETWORK_EXCEPTION</c>.</summary>
    NetworkException = 13,

    /// <summary>A legacy misspelling of <see cref="GroupLoadInProgress"/>.</summary>
    GroupLoadInProress = 14,

    /// <summary>Kafka's <c>COORDINATOR_LOAD_IN_PROGRESS</c>.</summary>
    GroupLoadInProgress = 14,

    /// <summary>Kafka's <c>COORDINATOR_NOT_AVAILABLE</c>.</summary>
    GroupCoordinatorNotAvailable = 15,

    /// <summary>Kafka's <c>NOT_COORDINATOR</c>.</summary>
    NotCoordinatorForGroup = 16,

    /// <summary>Kafka's <c>INVALID_TOPIC_EXCEPTION</c>.</summary>
    TopicException = 17,

    /// <summary>Kafka's <c>RECORD_LIST_TOO_LARGE</c>.</summary>
    RecordListTooLarge = 18,

    /// <summary>Kafka's <c>NOT_ENOUGH_REPLICAS</c>.</summary>
    NotEnoughReplicas = 19,

    /// <summary>Kafka's <c>NOT_ENOUGH_REPLICAS_AFTER_APPEND</c>.</summary>
    NotEnoughReplicasAfterAppend = 20,

    /// <summary>Kafka's <c>INVALID_REQUIRED_ACKS</c>.</summary>
    InvalidRequiredAcks = 21,

    /// <summary>Kafka's <c>ILLEGAL_GENERATION</c>.</summary>
    IllegalGeneration = 22,

    /// <summary>Kafka's <c>INCONSISTENT_GROUP_PROTOCOL</c>.</summary>
    InconsistentGroupProtocol = 23,

    /// <summary>Kafka's <c>INVALID_GROUP_ID</c>.</summary>
    InvalidGroupId = 24,

    /// <summary>Kafka's <c>UNKNOWN_MEMBER_ID</c>.</summary>
    UnknownMemberId = 25,

    /// <summary>Kafka's <c>INVALID_SESSION_TIMEOUT</c>.</summary>
    InvalidSessionTimeout = 26,

    /// <summary>Kafka's <c>REBALANCE_IN_PROGRESS</c>.</summary>
    RebalanceInProgress = 27,

    /// <summary>Kafka's <c>INVALID_COMMIT_OFFSET_SIZE</c>.</summary>
    InvalidCommitOffsetSize = 28,

    /// <summary>Kafka's <c>TOPIC_AUTHORIZATION_FAILED</c>.</summary>
    TopicAuthorizationFailed = 29,

    /// <summary>Kafka's <c>GROUP_AUTHORIZATION_FAILED</c>.</summary>
    GroupAuthorizationFailed = 30,

    /// <summary>Kafka's <c>CLUSTER_AUTHORIZATION_FAILED</c>.</summary>
    ClusterAuthorizationFailed = 31,

    /// <summary>Kafka's <c>INVALID_TIMESTAMP</c>.</summary>
    InvalidTimestamp = 32,

    /// <summary>Kafka's <c>UNSUPPORTED_SASL_MECHANISM</c>.</summary>
    UnsupportedSaslMechanism = 33,

    /// <summary>Kafka's <c>ILLEGAL_SASL_STATE</c>.</summary>
    IllegalSaslState = 34,

    /// <summary>Kafka's <c>UNSUPPORTED_VERSION</c>.</summary>
    UnsupportedVersion = 35,

    /// <summary>Kafka's <c>TOPIC_ALREADY_EXISTS</c>.</summary>
    TopicAlreadyExists = 36,

    /// <summary>Kafka's <c>INVALID_PARTITIONS</c>.</summary>
    InvalidPartitions = 37,

    /// <summary>Kafka's <c>INVALID_REPLICATION_FACTOR</c>.</summary>
    InvalidReplicationFactor = 38,

    /// <summary>Kafka's <c>INVALID_REPLICA_ASSIGNMENT</c>.</summary>
    InvalidReplicaAssignment = 39,

    /// <summary>Kafka's <c>INVALID_CONFIG</c>.</summary>
    InvalidConfig = 40,

    /// <summary>Kafka's <c>NOT_CONTROLLER</c>.</summary>
    NotController = 41,

    /// <summary>Kafka's <c>INVALID_REQUEST</c>.</summary>
    InvalidRequest = 42,

    /// <summary>Kafka's <c>UNSUPPORTED_FOR_MESSAGE_FORMAT</c>.</summary>
    UnsupportedForMessageFormat = 43,

    /// <summary>Kafka's <c>POLICY_VIOLATION</c>.</summary>
    PolicyViolation = 44,

    /// <summary>Kafka's <c>OUT_OF_ORDER_SEQUENCE_NUMBER</c>.</summary>
    OutOfOrderSequenceNumber = 45,

    /// <summary>Kafka's <c>DUPLICATE_SEQUENCE_NUMBER</c>.</summary>
    DuplicateSequenceNumber = 46,

    /// <summary>Kafka's <c>INVALID_PRODUCER_EPOCH</c>.</summary>
    InvalidProducerEpoch = 47,

    /// <summary>Kafka's <c>INVALID_TXN_STATE</c>.</summary>
    InvalidTxnState = 48,

    /// <summary>Kafka's <c>INVALID_PRODUCER_ID_MAPPING</c>.</summary>
    InvalidProducerIdMapping = 49,

    /// <summary>Kafka's <c>INVALID_TRANSACTION_TIMEOUT</c>.</summary>
    InvalidTransactionTimeout = 50,

    /// <summary>Kafka's <c>CONCURRENT_TRANSACTIONS</c>.</summary>
    ConcurrentTransactions = 51,

    /// <summary>Kafka's <c>TRANSACTION_COORDINATOR_FENCED</c>.</summary>
    TransactionCoordinatorFenced = 52,

    /// <summary>Kafka's <c>TRANSACTIONAL_ID_AUTHORIZATION_FAILED</c>.</summary>
    TransactionalIdAuthorizationFailed = 53,

    /// <summary>Kafka's <c>SECURITY_DISABLED</c>.</summary>
    SecurityDisabled = 54,

    /// <summary>Kafka's <c>OPERATION_NOT_ATTEMPTED</c>.</summary>
    OperationNotAttempted = 55,

    /// <summary>Kafka's <c>KAFKA_STORAGE_ERROR</c>.</summary>
    KafkaStorageError = 56,

    /// <summary>Kafka's <c>LOG_DIR_NOT_FOUND</c>.</summary>
    LogDirNotFound = 57,

    /// <summary>Kafka's <c>SASL_AUTHENTICATION_FAILED</c>.</summary>
    SaslAuthenticationFailed = 58,

    /// <summary>Kafka's <c>UNKNOWN_PRODUCER_ID</c>.</summary>
    UnknownProducerId = 59,

    /// <summary>Kafka's <c>REASSIGNMENT_IN_PROGRESS</c>.</summary>
    ReassignmentInProgress = 60,

    /// <summary>Kafka's <c>DELEGATION_TOKEN_AUTH_DISABLED</c>.</summary>
    DelegationTokenAuthDisabled = 61,

    /// <summary>Kafka's <c>DELEGATION_TOKEN_NOT_FOUND</c>.</summary>
    DelegationTokenNotFound = 62,

    /// <summary>Kafka's <c>DELEGATION_TOKEN_OWNER_MISMATCH</c>.</summary>
    DelegationTokenOwnerMismatch = 63,

    /// <summary>Kafka's <c>DELEGATION_TOKEN_REQUEST_NOT_ALLOWED</c>.</summary>
    DelegationTokenRequestNotAllowed = 64,

    /// <summary>Kafka's <c>DELEGATION_TOKEN_AUTHORIZATION_FAILED</c>.</summary>
    DelegationTokenAuthorizationFailed = 65,

    /// <summary>Kafka's <c>DELEGATION_TOKEN_EXPIRED</c>.</summary>
    DelegationTokenExpired = 66,

    /// <summary>Kafka's <c>INVALID_PRINCIPAL_TYPE</c>.</summary>
    InvalidPrincipalType = 67,

    /// <summary>Kafka's <c>NON_EMPTY_GROUP</c>.</summary>
    NonEmptyGroup = 68,

    /// <summary>Kafka's <c>GROUP_ID_NOT_FOUND</c>.</summary>
    GroupIdNotFound = 69,

    /// <summary>Kafka's <c>FETCH_SESSION_ID_NOT_FOUND</c>.</summary>
    FetchSessionIdNotFound = 70,

    /// <summary>Kafka's <c>INVALID_FETCH_SESSION_EPOCH</c>.</summary>
    InvalidFetchSessionEpoch = 71,

    /// <summary>Kafka's <c>LISTENER_NOT_FOUND</c>.</summary>
    ListenerNotFound = 72,

    /// <summary>Kafka's <c>TOPIC_DELETION_DISABLED</c>.</summary>
    TopicDeletionDisabled = 73,

    /// <summary>Kafka's <c>FENCED_LEADER_EPOCH</c>.</summary>
    FencedLeaderEpoch = 74,

    /// <summary>Kafka's <c>UNKNOWN_LEADER_EPOCH</c>.</summary>
    UnknownLeaderEpoch = 75,

    /// <summary>Kafka's <c>UNSUPPORTED_COMPRESSION_TYPE</c>.</summary>
    UnsupportedCompressionType = 76,

    /// <summary>Kafka's <c>STALE_BROKER_EPOCH</c>.</summary>
    StaleBrokerEpoch = 77,

    /// <summary>Kafka's <c>OFFSET_NOT_AVAILABLE</c>.</summary>
    OffsetNotAvailable = 78,

    /// <summary>Kafka's <c>MEMBER_ID_REQUIRED</c>.</summary>
    MemberIdRequired = 79,

    /// <summary>Kafka's <c>PREFERRED_LEADER_NOT_AVAILABLE</c>.</summary>
    PreferredLeaderNotAvailable = 80,

    /// <summary>Kafka's <c>GROUP_MAX_SIZE_REACHED</c>.</summary>
    GroupMaxSizeReached = 81,

    /// <summary>Kafka's <c>FENCED_INSTANCE_ID</c>.</summary>
    FencedInstanceId = 82,

    /// <summary>Kafka's <c>ELIGIBLE_LEADERS_NOT_AVAILABLE</c>.</summary>
    EligibleLeadersNotAvailable = 83,

    /// <summary>Kafka's <c>ELECTION_NOT_NEEDED</c>.</summary>
    ElectionNotNeeded = 84,

    /// <summary>Kafka's <c>NO_REASSIGNMENT_IN_PROGRESS</c>.</summary>
    NoReassignmentInProgress = 85,

    /// <summary>Kafka's <c>GROUP_SUBSCRIBED_TO_TOPIC</c>.</summary>
    GroupSubscribedToTopic = 86,

    /// <summary>Kafka's <c>INVALID_RECORD</c>.</summary>
    InvalidRecord = 87,

    /// <summary>Kafka's <c>UNSTABLE_OFFSET_COMMIT</c>.</summary>
    UnstableOffsetCommit = 88,

    /// <summary>Kafka's <c>THROTTLING_QUOTA_EXCEEDED</c>.</summary>
    ThrottlingQuotaExceeded = 89,

    /// <summary>Kafka's <c>PRODUCER_FENCED</c>.</summary>
    ProducerFenced = 90,

    /// <summary>Kafka's <c>RESOURCE_NOT_FOUND</c>.</summary>
    ResourceNotFound = 91,

    /// <summary>Kafka's <c>DUPLICATE_RESOURCE</c>.</summary>
    DuplicateResource = 92,

    /// <summary>Kafka's <c>UNACCEPTABLE_CREDENTIAL</c>.</summary>
    UnacceptableCredential = 93,

    /// <summary>Kafka's <c>INCONSISTENT_VOTER_SET</c>.</summary>
    InconsistentVoterSet = 94,

    /// <summary>Kafka's <c>INVALID_UPDATE_VERSION</c>.</summary>
    InvalidUpdateVersion = 95,

    /// <summary>Kafka's <c>FEATURE_UPDATE_FAILED</c>.</summary>
    FeatureUpdateFailed = 96,

    /// <summary>Kafka's <c>PRINCIPAL_DESERIALIZATION_FAILURE</c>.</summary>
    PrincipalDeserializationFailure = 97,

    /// <summary>Kafka's <c>UNKNOWN_TOPIC_ID</c>.</summary>
    UnknownTopicId = 100,

    /// <summary>Kafka's <c>FENCED_MEMBER_EPOCH</c>.</summary>
    FencedMemberEpoch = 110,

    /// <summary>Kafka's <c>UNRELEASED_INSTANCE_ID</c>.</summary>
    UnreleasedInstanceId = 111,

    /// <summary>Kafka's <c>UNSUPPORTED_ASSIGNOR</c>.</summary>
    UnsupportedAssignor = 112,

    /// <summary>Kafka's <c>STALE_MEMBER_EPOCH</c>.</summary>
    StaleMemberEpoch = 113,

    /// <summary>Kafka's <c>UNKNOWN_SUBSCRIPTION_ID</c>.</summary>
    UnknownSubscriptionId = 117,

    /// <summary>Kafka's <c>TELEMETRY_TOO_LARGE</c>.</summary>
    TelemetryTooLarge = 118,

    /// <summary>Kafka's <c>REBOOTSTRAP_REQUIRED</c>.</summary>
    RebootstrapRequired = 129,
}
