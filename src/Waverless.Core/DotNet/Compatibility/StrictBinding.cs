using Waverless.Apps;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Compatibility;

/// <summary>Decides the cases in which strict and lenient binding differ.</summary>
internal static class StrictBinding
{
    /// <summary>Returns whether binding is strict. Otherwise reports the trap of an HTTP request.</summary>
    /// <param name="context">Context of an invocation whose result depends on the binding.</param>
    /// <param name="lenient">Effect of lenient binding, as a phrase after the function's name.</param>
    public static bool Prevents(FunctionContext context, string lenient)
    {
        if (context.IsStrict)
        {
            return true;
        }

        if (WebPayload.IsRequest(context))
        {
            Report(context.Behaviors.Traps, context.Address, lenient);
        }

        return false;
    }

    public static void Report(TrapWarnings traps, FunctionAddress function, string lenient)
    {
        if (traps.IsWatched(nameof(Behaviors.StrictBinding)))
        {
            traps.Report(
                nameof(Behaviors.StrictBinding),
                $"Unlike a minimal API, the function '{function}' {lenient}."
            );
        }
    }
}
