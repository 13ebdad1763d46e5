package waverless;

/** Kinds of frames: the field numbers of the message {@code Frame}. */
final class Kind {
    static final int HELLO = 2;
    static final int GET = 3;
    static final int SCAN = 4;
    static final int COMMIT = 5;
    static final int LOCK = 6;
    static final int UNLOCK = 7;
    static final int INVOKE = 8;
    static final int LOG = 9;
    static final int OUTPUT = 10;
    static final int WELCOME = 16;
    static final int CALL = 17;
    static final int GOT = 18;
    static final int SCANNED = 19;
    static final int COMMITTED = 20;
    static final int LOCKED = 21;
    static final int UNLOCKED = 22;
    static final int REFUSAL = 23;
    static final int DRAIN = 24;
    static final int PREPARE = 25;
    static final int RESULT = 32;
    static final int CANCEL = 33;
    static final int PING = 34;
    static final int PONG = 35;
    static final int PREPARED = 36;

    private Kind() {}
}
