namespace Barnabas.WebConsole.Contracts;

/// <summary>The Korean translations of the form errors, the record views and the schema pages, keyed by the English text.</summary>
internal static class KoreanRecords
{
    public static IReadOnlyDictionary<string, string> Translations { get; } =
        new Dictionary<string, string>
        {
            // The forms.
            ["enter a whole number without a unit."] = "단위 없이 정수를 입력하세요.",
            ["the number is out of range."] = "허용 범위를 벗어난 숫자입니다.",
            ["enter a date and a time."] = "날짜와 시간을 입력하세요.",
            ["use the form name=value."] = "name=value 형식으로 입력하세요.",
            ["the name is repeated."] = "이름이 중복되었습니다.",
            ["the quota will be removed."] = "쿼터가 삭제됩니다.",
            ["The latest version is unchanged. A schema that the subject already has does not get a new version."] =
                "최신 버전이 바뀌지 않았습니다. 서브젝트에 이미 있는 스키마는 새 버전이 되지 않습니다.",
            // The record views.
            ["unknown fields omitted"] = "알 수 없는 필드 생략됨",
            ["Showing {0} of {1} headers. An export contains all of them."] = "헤더 {1}개 중 {0}개를 표시합니다. 내보내기에는 모든 헤더가 포함됩니다.",
            ["Isolation level"] = "격리 수준",
            ["Key deserializer"] = "키 역직렬화",
            ["Key subject"] = "키 서브젝트",
            ["Produce without a schema"] = "스키마 없이 보내기",
            ["Protobuf message"] = "Protobuf 메시지",
            ["Records are missing, because these partitions are unavailable: {0}"] = "다음 파티션을 읽을 수 없어 일부 레코드가 표시되지 않습니다: {0}",
            ["Retrying."] = "다시 시도하는 중입니다.",
            ["Save raw value"] = "원본 값 저장",
            ["Some records could not be decoded, or are too deep or too large to search, so matches may be missing."] =
                "디코딩할 수 없거나 너무 깊거나 큰 레코드가 있어 검색 결과가 누락될 수 있습니다.",
            ["Value deserializer"] = "값 역직렬화",
            ["Value subject"] = "값 서브젝트",
            ["With a subject, enter JSON. It is serialized with the subject's schema."] =
                "서브젝트를 지정한 경우 JSON으로 입력하세요. 해당 스키마로 직렬화됩니다.",
            ["first {0} hidden"] = "처음 {0}건 숨김",
            ["first"] = "첫 번째",
            ["guessed {0}"] = "{0} 추정",
            ["latest"] = "최신",
            ["not decoded"] = "디코딩 실패",
            ["truncated"] = "일부만 표시",
            ["{0} waiting for open transactions"] = "{0}건 트랜잭션 완료 대기 중",
            // Searches, downloads, remedies and confirmations.
            ["Check again"] = "다시 확인",
            ["Clear lost records"] = "유실 집계 지우기",
            ["Clearing the count does not recover the records."] = "집계를 지워도 레코드는 복구되지 않습니다.",
            ["Current partitions: {0}"] = "현재 파티션 수: {0}",
            ["End time"] = "종료 시각",
            ["Internal error."] = "내부 오류입니다.",
            ["Key (exact)"] = "키(일치)",
            ["Open ACLs"] = "ACL 열기",
            ["Part of key"] = "키(포함)",
            ["Preview a reset"] = "재설정 미리 보기",
            ["Records that may match, but could not be searched: {0}. The first is at offset {1} of partition {2}: {3}"] =
                "조건에 맞을 수 있지만 검색하지 못한 레코드가 {0}건 있습니다. 첫 레코드는 파티션 {2}의 오프셋 {1}입니다: {3}",
            ["Restart failed tasks"] = "실패한 태스크 다시 시작",
            ["Resume connector"] = "커넥터 재개",
            ["Save and delete records"] = "저장하고 레코드 삭제",
            ["Select a cluster"] = "클러스터 선택",
            ["Sign-out failed, so you are still signed in."] = "로그아웃에 실패해 아직 로그인되어 있습니다.",
            ["Start time"] = "시작 시각",
            ["The JSON is too deep or too large."] = "JSON이 너무 깊거나 큽니다.",
            ["The download failed. Try again."] = "다운로드에 실패했습니다. 다시 시도하세요.",
            ["The download may be incomplete."] = "다운로드가 완전하지 않을 수 있습니다.",
            ["The download was canceled, the console stopped or the session ended."] = "다운로드가 취소되었거나, 콘솔이 중지되었거나, 세션이 끝났습니다.",
            ["The end time must be later than the start time."] = "종료 시각은 시작 시각보다 늦어야 합니다.",
            ["The export is incomplete."] = "내보내기가 완전하지 않습니다.",
            ["The requested resource was not found in this cluster."] = "이 클러스터에서 요청한 리소스를 찾을 수 없습니다.",
            ["The topic was deleted and re-created. The list shows the records of the new topic."] =
                "토픽이 삭제된 뒤 다시 만들어졌습니다. 새 토픽의 레코드를 표시합니다.",
            ["This ACL makes you an administrator. Without it, only a super user or another administrator can restore your access."] =
                "현재 사용자의 관리자 권한을 부여하는 ACL입니다. 삭제하면 슈퍼 유저나 다른 관리자만 권한을 복구할 수 있습니다.",
            ["This address does not name one of the console's clusters. Open it in:"] =
                "이 주소에는 콘솔의 클러스터가 지정되어 있지 않습니다. 열 클러스터를 선택하세요.",
            ["This can permanently delete {0} of its records."] = "레코드 {0}건이 영구히 삭제될 수 있습니다.",
            ["This may permanently delete records, which could not be counted:"] = "레코드가 영구히 삭제될 수 있지만 건수를 확인하지 못했습니다:",
            ["This topic does not exist. It may have been deleted, or your ACLs may hide it."] =
                "토픽이 없습니다. 삭제되었거나 ACL 때문에 보이지 않을 수 있습니다.",
            ["To start over, first stop it and reset its offsets, or give the new connector another name."] =
                "처음부터 다시 하려면 먼저 중지하고 오프셋을 재설정하거나, 새 커넥터에 다른 이름을 쓰세요.",
            ["no limit"] = "제한 없음",
            ["Until"] = "종료 위치",
            ["enter a ratio such as 0.5 or 50%."] = "0.5나 50% 같은 비율을 입력하세요.",
            ["enter bytes, or a size such as 512 MiB or 1 GiB."] = "바이트 수나 512 MiB, 1 GiB 같은 크기를 입력하세요.",
            ["enter milliseconds, or a duration such as 3 d or 1 h 30 min."] = "밀리초 값이나 3일, 1시간 30분 같은 기간을 입력하세요.",
            ["the connector will be deleted. Its topics and offsets are kept, so a new connector with this name continues where this one stopped."] =
                "커넥터를 삭제합니다. 토픽과 오프셋은 남으므로, 같은 이름의 새 커넥터는 이 커넥터가 멈춘 곳부터 이어서 처리합니다.",
            ["you are using this login, and it may be the only administrator. Sign in as another administrator to delete it."] =
                "지금 사용 중인 계정이며 유일한 관리자일 수 있습니다. 삭제하려면 다른 관리자로 로그인하세요.",
            ["{0} will have the broker's default."] = "{0}에 브로커 기본값이 적용됩니다.",
            // The schema pages.
            ["A reference must have the form name=subject:version."] = "참조는 이름=서브젝트:버전 형식이어야 합니다.",
            ["Check compatibility"] = "호환성 검사",
            ["Compare with"] = "비교할 버전",
            ["Compatibility level set."] = "호환성 수준을 설정했습니다.",
            ["Compatibility"] = "호환성",
            ["Delete subject"] = "서브젝트 삭제",
            ["Delete version"] = "버전 삭제",
            ["Enter a subject and a schema."] = "서브젝트와 스키마를 입력하세요.",
            ["Latest version"] = "최신 버전",
            ["Lines added: {0}, removed: {1}"] = "{0}줄 추가, {1}줄 삭제",
            ["Manage subject"] = "서브젝트 관리",
            ["New version"] = "새 버전",
            ["One per line: name=subject:version"] = "한 줄에 하나씩: 이름=서브젝트:버전",
            ["References"] = "참조",
            ["Reference"] = "참조",
            ["Register schema"] = "스키마 등록",
            ["Register"] = "등록",
            ["Schema ID"] = "스키마 ID",
            ["Schema deleted."] = "스키마를 삭제했습니다.",
            ["Schemas"] = "스키마",
            ["Schema"] = "스키마",
            ["Set compatibility level"] = "호환성 수준 설정",
            ["Subject"] = "서브젝트",
            ["The schema is compatible."] = "스키마가 호환됩니다.",
            ["The schema is not compatible."] = "스키마가 호환되지 않습니다.",
            ["Version"] = "버전",
            ["unknown"] = "알 수 없음",
            ["{0} will be soft-deleted. Existing records stay readable, but producers that use it may fail."] =
                "{0}을(를) 소프트 삭제합니다. 기존 레코드는 계속 읽을 수 있지만, 이 스키마를 사용하는 프로듀서는 실패할 수 있습니다.",
        };
}
