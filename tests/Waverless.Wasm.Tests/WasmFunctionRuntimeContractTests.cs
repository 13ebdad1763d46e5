using Waverless.Contracts;
using Waverless.Testing.Contracts;
using Waverless.Wasm.Support;

namespace Waverless.Wasm;

/// <summary>Runs the common runtime tests for the WebAssembly runtime.</summary>
public sealed class WasmFunctionRuntimeContractTests
{
    private static readonly string Code = Guests.With(
        $"""
        (func (export "echo") (param i32 i32) (call $result (local.get 0) (local.get 1)))
        (func (export "fail") unreachable)
        (func (export "spin") (loop $again (br $again)))
        (data (i32.const 0) "fromto")
        {Guests.Integers(
            100,
            1,
            2,
            0,
            4,
            220
        )} ;; gets 'from', and puts its length into the next batch
        {Guests.Integers(200, 1, 1, 4, 2, 4000, 0)} ;; sets 'to'
        {Guests.Integers(300, 0, 4000)}
        (func (export "copy")
          (call $ope (i32.const 100) (i32.const 5) (i32.const 2048))
          (call $res (i32.load (i32.const 2048)) (i32.const 300) (i32.const 2))
          (call $ope (i32.const 200) (i32.const 6) (i32.const 2048)))
        """
    );

    private static readonly FunctionRuntimeContract Contract = new(
        () => WasmApp.NewRuntime(),
        FunctionRuntimeContract.CreatePackage(
            "app.wasm",
            Wat.Assemble(Code),
            "echo",
            "fail",
            "spin",
            "copy"
        )
    )
    {
        Timeout = ShippedCases.Timeout,
        InvalidPackage = FunctionRuntimeContract.CreatePackage("app.wasm", "text"u8, "echo"),
    };

    public static TheoryData<string> Cases => [.. Contract.Cases];

    [Theory]
    [MemberData(nameof(Cases))]
    public Task The_contract_holds(string name) => Contract.PassAsync(name);
}
