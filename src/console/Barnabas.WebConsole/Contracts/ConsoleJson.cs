using System.Text.Json;
using System.Text.Json.Serialization;

namespace Barnabas.WebConsole.Contracts;

/// <summary>The JSON serializer context of the console API, compiled into both the server and the pages.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UseStringEnumConverter = true, RespectRequiredConstructorParameters = false)]
[JsonSerializable(typeof(Session))]
[JsonSerializable(typeof(Extras))]
[JsonSerializable(typeof(Login))]
[JsonSerializable(typeof(Failure))]
[JsonSerializable(typeof(Success))]
[JsonSerializable(typeof(ClusterNow))]
[JsonSerializable(typeof(Flow))]
[JsonSerializable(typeof(Listed<TopicRow>), TypeInfoPropertyName = "TopicList")]
[JsonSerializable(typeof(Listed<GroupRow>), TypeInfoPropertyName = "GroupList")]
[JsonSerializable(typeof(TopicDetail))]
[JsonSerializable(typeof(IReadOnlyList<ConfigRow>), TypeInfoPropertyName = "Configs")]
[JsonSerializable(typeof(NewTopicForm))]
[JsonSerializable(typeof(TopicChange))]
[JsonSerializable(typeof(FoundRecords))]
[JsonSerializable(typeof(RecordWay))]
[JsonSerializable(typeof(NewRecordForm))]
[JsonSerializable(typeof(RecordCopy))]
[JsonSerializable(typeof(GroupDetail))]
[JsonSerializable(typeof(GroupReset))]
[JsonSerializable(typeof(IReadOnlyList<ResetRow>), TypeInfoPropertyName = "ResetRows")]
[JsonSerializable(typeof(Access))]
[JsonSerializable(typeof(NewUser))]
[JsonSerializable(typeof(AclRow))]
[JsonSerializable(typeof(QuotaRow))]
[JsonSerializable(typeof(Dictionary<string, Connector>), TypeInfoPropertyName = "Connectors")]
[JsonSerializable(typeof(Dictionary<string, string>), TypeInfoPropertyName = "Texts")]
[JsonSerializable(typeof(IReadOnlyList<ConnectorPlugin>), TypeInfoPropertyName = "ConnectorPlugins")]
[JsonSerializable(typeof(ConnectorValidation))]
[JsonSerializable(typeof(ConnectorOffsets))]
[JsonSerializable(typeof(ConnectError))]
public sealed partial class ConsoleJson : JsonSerializerContext;
