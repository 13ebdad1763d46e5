using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Imports;

/// <summary>Implements an imported function, and returns its result or error code.</summary>
internal delegate long ImportBody(ref ImportCall call);

/// <summary>A function of the import module. Applies the conventions that all its functions share.</summary>
internal sealed class ImportFunction
{
    private readonly ImportBody _body;
    private readonly List<string> _names = [];
    private readonly List<int> _ranges = [];
    private readonly string _types = "";

    /// <summary>Creates a function from its declaration, written as on the reference page.</summary>
    internal ImportFunction(string declaration, ImportBody body)
    {
        (Declaration, _body) = (declaration, body);
        var parts = declaration.Split('(', ')');
        Name = parts[0];
        foreach (var parameter in parts[1].Split(", ", StringSplitOptions.RemoveEmptyEntries))
        {
            var words = parameter.Split(": ");
            if (words[1] is "bytes" or "text" or "fields" or "buffer" or "out")
            {
                OutIndex = words[1] == "out" ? _names.Count : OutIndex;
                _ranges.Add(_names.Count);
                _names.Add(words[0]);
                _types += "i";
            }

            _names.Add(words[0]);
            _types += words[1] switch
            {
                "i64" => "I",
                "f64" => "F",
                _ => "i",
            };
        }

        _types += parts[2] switch
        {
            " -> never" => ":",
            " -> i64" => ":I",
            _ => ":i",
        };
    }

    internal string Declaration { get; }

    internal string Name { get; }

    /// <summary>Index of the value that holds the address of <c>out</c>. -1 if there is none.</summary>
    internal int OutIndex { get; } = -1;

    /// <summary>Whether the function uses the result of an earlier call.</summary>
    internal bool KeepsResult { get; init; }

    internal string NameAt(int index) => _names[index];

    internal HostFunction ToHostFunction() =>
        HostFunction.Define(ImportModule.Name, Name, _types, Run);

    private void Run(GuestContext guest, Span<RawValue> values)
    {
        var call = new ImportCall(guest, this, values);

        // A bad range traps before the call has an effect.
        foreach (var index in _ranges)
        {
            _ = call.RangeAt(index);
        }

        if (OutIndex >= 0 && !KeepsResult)
        {
            call.Result.Clear();
        }

        // The values are little-endian, so an i64 also sets an i32 result.
        try
        {
            values[0].I64 = _body(ref call);
        }
        catch (Exception e) when (PlatformFailure.From(e) is { } failure)
        {
            values[0].I64 = call.Fail(failure);
        }
    }
}
