using Waverless.Processes.Wire;

namespace Waverless.Functions;

/// <summary>
/// Status and headers of the HTTP response of a function. The function returns the body. With
/// <c>commit: atomic</c>, a status from 500 discards the function's writes. For an event, so does a
/// status from 400, which also fails the event. The header <c>Waverless-Commit: true</c> keeps the
/// writes. Not thread-safe.
/// </summary>
public sealed class FunctionResponse
{
    private int _status = 200;
    private List<Header>? _headers;

    internal FunctionResponse() { }

    /// <summary>HTTP status.</summary>
    /// <value>Default: 200. Range: 200 to 599.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of range.</exception>
    public int StatusCode
    {
        get => _status;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, 200);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, 599);
            _status = value;
        }
    }

    /// <summary>Adds a header. A name can occur several times.</summary>
    /// <param name="name">Name of the header.</param>
    /// <param name="value">Value of the header, in printable ASCII characters.</param>
    public void AddHeader(string name, string value) =>
        (_headers ??= []).Add(new Header { Name = name, Value = value });

    internal void WriteTo(Result result)
    {
        result.HttpStatus = _status == 200 ? 0 : (uint)_status;
        result.Headers.AddRange(_headers ?? []);
    }
}
