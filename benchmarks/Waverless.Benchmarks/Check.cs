using System.Runtime.CompilerServices;

namespace Waverless.Benchmarks;

/// <summary>Fails a benchmark whose operation has a wrong result.</summary>
internal static class Check
{
    public static void That(
        bool isTrue,
        [CallerArgumentExpression(nameof(isTrue))] string condition = ""
    )
    {
        if (!isTrue)
        {
            throw new InvalidOperationException($"Wrong result; expected {condition}.");
        }
    }
}
