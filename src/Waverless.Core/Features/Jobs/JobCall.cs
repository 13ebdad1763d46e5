using Waverless.Apps;

namespace Waverless.Jobs.Methods;

/// <summary>
/// A method with <c>[Job]</c> and its arguments. Pass the call to <c>IJobs.EnqueueAsync</c>, or turn it into
/// a timer. Immutable.
/// </summary>
/// <remarks>
/// The generated class of a service creates the calls, such as <c>ScannerJobs.Scan(7)</c> for
/// <c>IScanner.Scan</c>.
/// </remarks>
public sealed partial class JobCall
{
    internal JobCall(FunctionAddress function, ReadOnlyMemory<byte> payload)
    {
        Function = function;
        Payload = payload;
    }

    /// <summary>The function that runs the method.</summary>
    public FunctionAddress Function { get; }

    /// <summary>The arguments, as a JSON object with a member for each parameter.</summary>
    public ReadOnlyMemory<byte> Payload { get; }

    /// <summary>Returns the address of the function. Omits the arguments, which can be sensitive.</summary>
    public override string ToString() => Function.ToString();
}
