// The same, with more locks while another library tries to get in.
import "../integration/engine/fair.test";
