using Waverless.Apps;

namespace Waverless.Functions;

/// <summary>
/// Sets the name and limits of a function. A method without a trigger attribute is started by HTTP
/// GET and POST and by calls from other functions.
/// </summary>
/// <param name="name">
/// Name of the function. Null to derive it from the name of the method, in lower case with
/// underscores and without <c>Async</c>. For example, <c>PlaceOrderAsync</c> becomes
/// <c>place_order</c>.
/// </param>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class FunctionAttribute(string? name = null) : Attribute
{
    /// <summary>Name of the function. Null to derive it from the name of the method.</summary>
    public string? Name { get; } = name;

    /// <summary>
    /// Previous names of the function. The function takes over the events, timers, dead letters and
    /// jobs that were created under these names.
    /// </summary>
    /// <value>Default: none.</value>
    public string[] FormerNames { get; set; } = [];

    /// <summary>Maximum duration of an invocation in milliseconds.</summary>
    /// <value>1 to 86,400,000. Default: 30,000.</value>
    public long TimeoutMs { get; set; }

    /// <summary>Maximum number of concurrent invocations.</summary>
    /// <value>1 to 65,536. Default: 256.</value>
    public int Concurrency { get; set; }

    /// <summary>
    /// Maximum number of waiting invocations. 0 means that invocations above the concurrency limit
    /// are rejected.
    /// </summary>
    /// <value>0 to 1,048,576. Default: 1,024.</value>
    public int Queue { get; set; }

    /// <summary>Number of events of one fairness key at which new work with that key is rejected.</summary>
    /// <value>1 to 5,000,000. Default: the host's setting <c>BacklogPerKeyMax</c>.</value>
    public int BacklogPerKey { get; set; }

    /// <summary>Maximum size of the payload in bytes.</summary>
    /// <value>0 to 1 GiB. Default: 16 MiB.</value>
    public long Body { get; set; }

    /// <summary>Media type of the text, bytes or JSON that the function returns.</summary>
    /// <value>Default: null, which derives the media type from the return type.</value>
    public string? ContentType { get; set; }

    /// <summary>Determines what happens to an event after its last failed attempt.</summary>
    /// <value>Default: the event becomes a dead letter.</value>
    public PoisonPolicy OnPoison { get; set; }

    /// <summary>
    /// Whether key events contain the value that the key had at the time of the event, up to 16
    /// KiB.
    /// </summary>
    /// <value>Default: false. The function reads the current value.</value>
    public bool ValueAtEvent { get; set; }

    /// <summary>Determines when the function's writes are committed.</summary>
    /// <value>Default: atomic. All writes are committed when the function returns.</value>
    public CommitMode Commit { get; set; }

    /// <summary>
    /// Determines which details of the function's invocations are stored in the history.
    /// </summary>
    /// <value>
    /// Default: all details, up to the limits of the history. Use <see cref="HistoryMode.Off"/> or
    /// <see cref="HistoryMode.Metadata"/> for functions that receive secrets.
    /// </value>
    public HistoryMode History { get; set; } = HistoryMode.Full;

    /// <summary>Isolation of the function's reads from concurrent writes.</summary>
    /// <value>Default: serializable.</value>
    public IsolationMode Isolation { get; set; } = IsolationMode.Serializable;

    /// <summary>Whether a call may run again on another node if its node fails during the call.</summary>
    /// <value>Default: false.</value>
    public bool Idempotent { get; set; }
}
