namespace Waverless.Scripts.JavaScript.Engine;

/// <summary>A value of the engine: a tag in the upper half, and a number or address in the lower.</summary>
internal readonly record struct JsValue(long Bits)
{
    public static JsValue Undefined => new(3L << 32);

    public static JsValue Exception => new(6L << 32);

    public int Low => (int)Bits;

    public bool IsException => this == Exception;

    public bool IsUndefined => this == Undefined;

    public bool IsString => Bits >> 32 is -7 or -6;

    public bool IsCounted => Bits >> 32 is >= -9 and < 0;

    public static JsValue Of(int number) => new((uint)number);

    public static JsValue Of(bool value) => new((1L << 32) | (value ? 1L : 0L));
}
