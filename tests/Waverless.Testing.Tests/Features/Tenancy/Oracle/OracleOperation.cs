namespace Waverless.Testing.Tenancy;

/// <summary>One operation of a random program. Its kind defines the meaning of the variant.</summary>
internal sealed record OracleOperation(
    int Number,
    string Tenant,
    OracleCaller Caller,
    OracleKind Kind,
    int Id,
    int Variant
)
{
    public string Value => $"{Tenant}#{Number}";

    public bool IsOdd => Variant % 2 == 1;

    public override string ToString() => $"{Value} {Caller} {Kind}({Id}, {Variant})";
}

internal enum OracleCaller
{
    Host,
    Atomic,
    Immediate,
    Service,
    Step,
}

/// <summary>Related kinds are adjacent.</summary>
internal enum OracleKind
{
    Set,
    Get,
    Expire,
    Require,
    Scan,
    Delete,
    DeleteRange,
    SetBlob,
    GetBlob,
    Lock,
    Misuse,
    Save,
    Query,
    Change,
    Call,
    Guest,
    Pause,
    Send,
    SendOnce,
    ListWaiting,
    Poison,
    Letters,
    StartJob,
    Jobs,
    SetTimer,
    Timers,
    Advance,
    StartWorkflow,
    Signal,
    Control,
    Workflows,
}
