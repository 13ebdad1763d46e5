using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Binary;

/// <summary>Compares the node's reader with Wasmtime's on modules with random bytes.</summary>
public sealed class MutationTests
{
    // After 'unreachable', most instructions are valid without operands.
    private const string Seed = """
        (module
          (rec (type $s (sub (struct (field (mut i8)) (field (ref null $a))))) (type $a (array (mut i64))))
          (import "a" "b" (func $f (param i32) (result i32 i64))) (import "a" "c" (global i32))
          (memory (export "memory") 1 2) (memory i64 1) (table 2 funcref (ref.func $f)) (tag $e)
          (global (mut i32) (i32.add (global.get 0) (i32.const 64))) (elem func $f) (data "x") (start $g)
          (func $g (local i64 (ref null $s))
            unreachable memory.grow unreachable i64.load 1 offset=64 unreachable memory.grow 1
            unreachable i8x16.swizzle unreachable f32x4.relaxed_madd unreachable v128.load8_lane 1
            unreachable struct.get_u $s 0 unreachable array.len unreachable memory.init 0 unreachable
            table.copy unreachable try_table (catch $e 0) return_call $g end br_table 0 0 memory.grow drop))
        """;

    [Fact]
    public void A_valid_module_stays_valid_and_any_other_fails_as_malformed()
    {
        var (seed, random, valid) = (Wat.Assemble(Seed), new Random(1), 0);
        for (var round = 0; round < 3_000; round++)
        {
            byte[] wasm = [.. seed];
            for (var left = random.Next(1, 3); left > 0; left--)
            {
                wasm[random.Next(8, wasm.Length)] = (byte)
                    random.Next(random.Next(2) == 0 ? 32 : 256);
            }

            valid += Check(wasm) ? 1 : 0;
        }

        Assert.InRange(valid, 300, 2_700);
    }

    /// <summary>Detects instructions that a new version of Wasmtime enables by default.</summary>
    [Fact]
    public void The_decoder_reads_every_instruction_that_Wasmtime_accepts()
    {
        var module = WasmModule.Read(
            Wat.Assemble("(module (memory 1) (table 1 funcref) (tag) (func))")
        );
        var valid = Enumerable
            .Range(0xfb, 5)
            .SelectMany(prefix => Enumerable.Range(prefix << 16, 0x180))
            .Concat(Enumerable.Range(0, 0xfb))
            .Count(code =>
            {
                // A zero is an operand, or the instruction 'unreachable'.
                var editor = new ModuleEditor(module);
                editor.AddFunction(
                    0,
                    new WasmWriter().Bytes(0).Op((Opcode)code).Bytes(new byte[20])
                );
                return Check(editor.Finish().ToArray());
            });

        Assert.InRange(valid, 400, 600);
    }

    /// <summary>Returns whether the module is valid.</summary>
    private static bool Check(byte[] wasm)
    {
        if (
            Record.Exception(() => ModuleValidator.Validate(wasm, WasmFeatures.None))
            is NativeWasmException
        )
        {
            var failure = Record.Exception(() => WasmModule.Read(wasm));
            Assert.True(failure is null or InvalidDataException, $"{failure}");
            return false;
        }

        var module = WasmModule.Read(wasm);
        ModuleValidator.Validate(GrowthGuard.Apply(module).Span, WasmFeatures.None);

        // A 'nop' before each instruction reveals an instruction that the decoder has cut in two.
        var (editor, decoder) = (new ModuleEditor(module), new InstructionDecoder());
        var section = module.Open(SectionId.Code);
        var bodies = editor.Replace(SectionId.Code, section.ReadCount());
        while (!section.IsAtEnd)
        {
            var reader = new WasmReader(section.ReadSized());
            decoder.SkipLocals(ref reader);
            var body = new WasmWriter().Bytes(reader.Since(0));
            while (reader is { IsAtEnd: false, Position: var start })
            {
                decoder.Read(ref reader);
                body.Bytes(1).Bytes(reader.Since(start));
            }

            bodies.Sized(body.Span);
        }

        ModuleValidator.Validate(editor.Finish().Span, WasmFeatures.None);
        return true;
    }
}
