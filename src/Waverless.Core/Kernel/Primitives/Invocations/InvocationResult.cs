using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>The result of an invocation. Expected failures are results, not exceptions.</summary>
/// <param name="Status">Status of the invocation.</param>
/// <param name="Body">Body of the response. The receiver owns it.</param>
/// <param name="ContentType">Media type of the body. Null if the function did not set one.</param>
/// <param name="Error">Description of the failure. Null if the invocation succeeded.</param>
/// <param name="Cascade">
/// Report on all invocations that the call started. Null if the caller did not request it.
/// </param>
public readonly record struct InvocationResult(
    InvocationStatus Status,
    ReadOnlyMemory<byte> Body = default,
    string? ContentType = null,
    string? Error = null,
    CascadeReport? Cascade = null
)
{
    // Holds Head, Invalid, Rejected, StackTrace or Throttle. A result has at most one, and sharing a field
    // keeps this frequently copied struct small. Setting such a property to null leaves the field unchanged.
    private readonly object? _details = null;

    // The flags share a byte, so that they and the code fit beside the status.
    private readonly Marks _marks = Marks.None;

    /// <summary>Whether the function has returned a response.</summary>
    /// <remarks>
    /// Its writes are committed, unless <see cref="HttpStatus"/> is 500 or higher and the response does not
    /// declare a commit.
    /// </remarks>
    public bool IsCompleted => Status == InvocationStatus.Completed;

    /// <summary>
    /// HTTP status that the function has set. Applies only to completed invocations. The HTTP
    /// response for a failed invocation gets its status from <see cref="Status"/>.
    /// </summary>
    /// <value>Default: 200.</value>
    public int HttpStatus => Head?.Status ?? 200;

    /// <summary>Headers that the function has set for the HTTP response. Default: none.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> HttpHeaders => Head?.ClientHeaders ?? [];

    /// <summary>Time to wait before a retry. Null unless the call was throttled.</summary>
    public TimeSpan? RetryAfter => Throttle?.Delay;

    internal FailureCode Code
    {
        get => CopiedErrors.CodeOf(field, Error);
        init;
    }

    /// <summary>The function that the node lacks, or has not started because it stops. Else null.</summary>
    internal FunctionAddress? Rejected
    {
        get => Details as FunctionAddress?;
        init => Details = value;
    }

    /// <summary>Null unless the status is <see cref="InvocationStatus.Throttled"/>.</summary>
    internal Throttle? Throttle
    {
        get =>
            Status == InvocationStatus.Throttled ? Details as Throttle ?? Throttle.Default : null;
        init => Details = value;
    }

    /// <summary>Whether the response has a status from 400, and does not declare a commit.</summary>
    internal bool IsErrorResponse => IsCompleted && Head is { Status: >= 400, Commits: false };

    /// <summary>Whether the response has a status from 500, and does not declare a commit.</summary>
    internal bool IsServerError => IsCompleted && Head is { Status: >= 500, Commits: false };

    /// <summary>Returns a called function's response without the declaration of its own commit.</summary>
    internal InvocationResult WithoutCommit() =>
        Head is { Commits: true } head ? this with { Head = head.WithoutCommit() } : this;

    /// <summary>Whether the function has failed, but has written its own error response.</summary>
    internal bool HasErrorPage => Status == InvocationStatus.Failed && HttpStatus == 500;

    /// <summary>Status and headers of the HTTP response. Null if the function has set none.</summary>
    internal ResponseHead? Head
    {
        get => Details as ResponseHead;
        init => Details = value;
    }

    /// <summary>
    /// Fields of the input that are not valid, with the reason. Null if the input was not checked.
    /// </summary>
    internal InvalidFields? Invalid
    {
        get => Details as InvalidFields;
        init => Details = value;
    }

    /// <summary>
    /// Full text of the exception that caused the failure. Only operators may see it. Null if there is none.
    /// </summary>
    internal string? StackTrace
    {
        get => Details as string;
        init => Details = value;
    }

    /// <summary>Exception for the host's HTTP middleware. It is not masked. Null if there is none.</summary>
    internal Exception? Exception
    {
        get => (_details as Thrown)?.Exception;
        init => _details = value is null ? _details : new Thrown(value, Details);
    }

    private object? Details
    {
        get => _details is Thrown thrown ? thrown.Details : _details;
        init =>
            _details =
                value is null ? _details
                : _details is Thrown thrown ? thrown with { Details = value }
                : value;
    }

    /// <summary>
    /// Whether the invocation ended without effects because its partition moved to another node. The call
    /// can be retried on that node.
    /// </summary>
    internal bool HasMoved
    {
        get => (_marks & Marks.HasMoved) != 0;
        init => _marks = With(Marks.HasMoved, value);
    }

    /// <summary>Whether the input names another partition key than the user's claim.</summary>
    internal bool IsDenied
    {
        get => (_marks & Marks.IsDenied) != 0;
        init => _marks = With(Marks.IsDenied, value);
    }

    /// <summary>Whether the body is read by the rules for JavaScript. Set on the caller's node.</summary>
    internal bool IsFromTypedScript
    {
        get => (_marks & Marks.IsFromTypedScript) != 0;
        init => _marks = With(Marks.IsFromTypedScript, value);
    }

    /// <summary>Whether the function did not run, because a tool has started the host.</summary>
    internal bool IsSkipped
    {
        get => (_marks & Marks.IsSkipped) != 0;
        init => _marks = With(Marks.IsSkipped, value);
    }

    /// <summary>Body of the response as UTF-8 text.</summary>
    public string Text => Encoding.UTF8.GetString(Body.Span);

    /// <summary>Creates a successful result.</summary>
    /// <param name="body">Body of the response.</param>
    /// <param name="contentType">Media type of the body. Null if not specified.</param>
    public static InvocationResult Completed(
        ReadOnlyMemory<byte> body = default,
        string? contentType = null
    ) => new(InvocationStatus.Completed, body, contentType);

    /// <summary>
    /// Returns this result with the function's address added to the error message, unless the message
    /// already contains the address.
    /// </summary>
    internal InvocationResult WithFunction(FunctionAddress function)
    {
        var address = function.ToString();
        return Error is { } error && error.Contains(address, StringComparison.Ordinal)
            ? this
            : this with
            {
                Error = $"'{address}': {Error}",
                Code = Code,
            };
    }

    /// <summary>Creates a failed result.</summary>
    /// <param name="status">Status of the invocation.</param>
    /// <param name="error">What failed and what was expected.</param>
    public static InvocationResult Fail(InvocationStatus status, string error) =>
        new(status, default, null, error);

    internal static InvocationResult Fail(
        InvocationStatus status,
        string error,
        FailureCode code
    ) => new(status, default, null, error) { Code = code };

    /// <summary>Returns the code that applies to a call of a function.</summary>
    /// <remarks>A function that passes on the rejection of another call was not rejected itself.</remarks>
    internal FailureCode CodeFor(FunctionAddress called) =>
        Code is FailureCode.NotDeployed or FailureCode.Stopping && Rejected != called
            ? FailureCode.None
            : Code;

    private Marks With(Marks mark, bool isSet) => isSet ? _marks | mark : _marks & ~mark;

    [Flags]
    private enum Marks : byte
    {
        None = 0,
        HasMoved = 1,
        IsDenied = 2,
        IsFromTypedScript = 4,
        IsSkipped = 8,
    }

    private sealed record Thrown(Exception Exception, object? Details);
}
