using System.Collections.Immutable;

namespace Waverless.Wasm.Modules;

/// <summary>Types of a function's parameters and results.</summary>
internal sealed record FunctionSignature(
    ImmutableArray<WasmValueKind> Parameters,
    ImmutableArray<WasmValueKind> Results
)
{
    /// <summary>
    /// Parses a signature such as <c>ii:i</c>: parameters, a colon and results, where i is i32, I
    /// is i64, f is f32 and F is f64.
    /// </summary>
    internal static FunctionSignature Parse(string text)
    {
        var parts = text.Split(':');
        return new FunctionSignature([.. parts[0].Select(Kind)], [.. parts[1].Select(Kind)]);
    }

    public bool Equals(FunctionSignature? other) =>
        other is not null
        && Parameters.AsSpan().SequenceEqual(other.Parameters.AsSpan())
        && Results.AsSpan().SequenceEqual(other.Results.AsSpan());

    public override int GetHashCode() => HashCode.Combine(Parameters.Length, Results.Length);

    /// <summary>Formats the signature for messages, for example <c>(i32, i32) -> i32</c>.</summary>
    public override string ToString() =>
        Results.Length switch
        {
            0 => List(Parameters),
            1 => $"{List(Parameters)} -> {Name(Results[0])}",
            _ => $"{List(Parameters)} -> {List(Results)}",
        };

    private static string List(ImmutableArray<WasmValueKind> kinds) =>
        $"({string.Join(", ", kinds.Select(Name))})";

    private static string Name(WasmValueKind kind) =>
        kind switch
        {
            WasmValueKind.I32 => "i32",
            WasmValueKind.I64 => "i64",
            WasmValueKind.F32 => "f32",
            WasmValueKind.F64 => "f64",
            _ => "vector or reference",
        };

    private static WasmValueKind Kind(char letter) =>
        letter switch
        {
            'i' => WasmValueKind.I32,
            'f' => WasmValueKind.F32,
            'F' => WasmValueKind.F64,
            _ => WasmValueKind.I64,
        };
}
