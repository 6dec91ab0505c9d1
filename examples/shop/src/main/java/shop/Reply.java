package shop;

/** Every reply has the status 200, as in many applications. */
public record Reply(int code, String message) {
    static final Reply SOLD = new Reply(0, "sold");
    static final Reply SOLD_OUT = new Reply(40001, "sold out");
    static final Reply ALREADY_ORDERED = new Reply(40002, "already ordered");
    static final Reply BUSY = new Reply(42900, "try again");
}
