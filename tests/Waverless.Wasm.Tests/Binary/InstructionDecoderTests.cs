using Waverless.Wasm.Support;

namespace Waverless.Wasm.Binary;

public sealed class InstructionDecoderTests
{
    // 64 is the opcode of memory.grow.
    private const string Instructions = """
        br_table 64 64; call_indirect 64 (type 64); return_call_indirect 64 (type 64); call_ref 64; throw 64
        select (result (ref null 64)); ref.null 64; ref.func 64; br_on_null 64; table.get 64; global.set 64
        i64.const -9223372036854775808; f32.const 2; f64.const 2; i32.load 64 offset=64; memory.size 64
        i64.store32 offset=0x4000000040; memory.init 64 64; memory.copy 64 64; memory.fill 64; data.drop 64
        table.init 64 64; table.copy 64 64; table.fill 64; elem.drop 64; i64.trunc_sat_f64_u; i64.add128
        struct.new 64; struct.set 64 64; array.new_fixed 64 64; array.new_data 64 64; array.copy 64 64
        array.init_elem 64 64; array.fill 64; array.len; ref.cast (ref null 64); i31.get_u; throw_ref
        br_on_cast_fail 64 (ref 64) (ref 64); v128.const i64x2 64 64; v128.store offset=64; i8x16.swizzle
        i8x16.extract_lane_s 1; f64x2.replace_lane 1; v128.load8_lane 1; v128.store64_lane 64 offset=64 1
        v128.load64_zero; v128.any_true; i32x4.relaxed_dot_i8x16_i7x16_add_s; block (result (ref 64))
        try_table (catch 64 64) (catch_ref 64 64) (catch_all 64) (catch_all_ref 64); loop (type 64)
        """;

    [Fact]
    public void Each_instruction_ends_where_the_assembler_ends_it() =>
        Assert.All(
            Instructions.Split(';', '\n'),
            instruction =>
            {
                var module = WasmModule.Read(
                    Wat.Assemble($"(module (func {instruction} memory.grow))")
                );
                var section = module.Open(SectionId.Code);
                section.ReadCount();
                var body = new WasmReader(section.ReadSized());
                var decoder = new InstructionDecoder();
                decoder.SkipLocals(ref body);
                decoder.Read(ref body);

                Assert.Equal("40000B", Convert.ToHexString(body.Rest));
            }
        );
}
